// The bundler gives each set of entry points its own chunk, so most shared helpers would get a file each. Loading
// a small file takes much longer than parsing it as part of another.
import { resolve } from 'node:path';

/** Source code, with types and comments. */
const MAX_MODULE_BYTES = 4500;
/** Node has loaded these before it runs any program. */
const FREE_IMPORTS = new Set([
  'node:buffer',
  'node:fs',
  'node:module',
  'node:path',
  'node:url',
  'node:util/types',
]);
const CLIENT_ENTRIES = ['src/clients/index.ts', 'src/clients/kafkajs/index.ts'];

function staticImportsOf(entries, graph) {
  const reached = new Set(entries.map((entry) => resolve(entry)));
  for (const id of reached) for (const next of graph.getModuleInfo(id)?.importedIds ?? []) reached.add(next);
  return reached;
}

function helpersOf(graph) {
  const verdicts = new Map();
  const isHelper = (id) => {
    if (!verdicts.has(id)) {
      const { code, importedIds = [], dynamicallyImportedIds = [] } = graph.getModuleInfo(id) ?? {};
      const isSmall = id.startsWith(resolve('src')) && code?.length <= MAX_MODULE_BYTES;
      const isClosed = () => importedIds.every((next) => FREE_IMPORTS.has(next) || isHelper(next));
      verdicts.set(id, isSmall && dynamicallyImportedIds.length === 0 && isClosed());
    }
    return verdicts.get(id);
  };
  return new Set([...staticImportsOf(CLIENT_ENTRIES, graph)].filter(isHelper));
}

/**
 * Two chunks for the small modules that the clients share with other entry points, and that import only each other.
 * Those that a tool loads before it parses its arguments are apart, so that `--help` stays fast.
 */
export function helperChunks(toolEntries) {
  let helpers;
  let early;
  const nameOf = (id, graph) => {
    helpers ??= helpersOf(graph);
    early ??= staticImportsOf(toolEntries, graph);
    if (!helpers.has(id)) return null;
    return early.has(id) ? 'basics' : 'helpers';
  };
  return [
    {
      name: (id, graph) => (nameOf(id, graph) === 'basics' ? 'basics' : null),
      debugName: 'basics',
      priority: 1,
    },
    {
      name: (id, graph) => (nameOf(id, graph) === 'helpers' ? 'helpers' : null),
      debugName: 'helpers',
      minShareCount: 12,
    },
  ];
}
