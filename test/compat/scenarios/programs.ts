import { dirname, join } from 'node:path';
import { run } from '../../../tools/peers/process.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { type Context, lastLine, type Scenario } from '../scenario.ts';

const LIMIT_MS = 300_000;

/** A program on the servers that all clients share; the last line that it prints is what was seen. */
function program(
  name: string,
  shows: string,
  play: (context: Context, servers: { bootstrap: string; zookeeper: string }) => Promise<{ stdout: string }>,
): Scenario {
  return {
    name,
    shows,
    fullOnly: true,
    run: async (context) => lastLine((await play(context, await context.shared())).stdout),
  };
}

/** A script below `programs`, with the packages that its own folder requires, in an empty directory for its state. */
function pythonProgram(name: string, shows: string, file: string): Scenario {
  return program(`${name} (Python)`, shows, async ({ toolbox }, { bootstrap, zookeeper }) => {
    const python = await toolbox.python(join('programs', dirname(file)));
    const args = [join(toolbox.sources, 'programs', file), bootstrap, zookeeper];
    const workspace = new Workspace();
    try {
      return await run(python, args, { cwd: workspace.path, timeoutMs: LIMIT_MS });
    } finally {
      workspace.remove();
    }
  });
}

/** The script `programs/node/NAME.mjs`, run where the package of that name is installed. */
function nodeProgram(name: string, version: string, shows: string): Scenario {
  return program(`${name} ${version} (Node)`, shows, async ({ toolbox }, { bootstrap }) => {
    // The optional snappy of kafka-node would be compiled.
    const cwd = await toolbox.packages({ [name]: version }, ['--omit=optional']);
    const script = join(toolbox.sources, `programs/node/${name}.mjs`);
    return run(process.execPath, [script, bootstrap], { cwd, timeoutMs: LIMIT_MS });
  });
}

/** Programs and libraries that people run on Kafka and ZooKeeper, as far as they install quickly. */
export const programScenarios: readonly Scenario[] = [
  program(
    'kafka-python and aiokafka (Python)',
    'codecs, one group in turns',
    async ({ toolbox }, { bootstrap }) => {
      const python = await toolbox.python('programs');
      const script = join(toolbox.sources, 'programs/python_kafka.py');
      return run(python, [script, bootstrap, '500'], { timeoutMs: LIMIT_MS });
    },
  ),
  program(
    'kombu (Python)',
    "Celery's messages on Kafka and on ZooKeeper",
    async ({ toolbox }, { bootstrap, zookeeper }) => {
      const python = await toolbox.python('programs');
      const script = join(toolbox.sources, 'programs/kombu_tasks.py');
      return run(python, [script, bootstrap, zookeeper], { timeoutMs: LIMIT_MS });
    },
  ),
  pythonProgram('pykafka', 'consumers balanced by the broker and by ZooKeeper', 'pykafka/balanced.py'),
  pythonProgram('faust-streaming', 'a table and its changelog topic', 'streams/faust_table.py'),
  pythonProgram('FastStream', 'a subscriber that publishes to another', 'streams/faststream_chain.py'),
  pythonProgram('Quix Streams', 'sums in windows, with state', 'streams/quix_windows.py'),
  pythonProgram('tooz', 'a group, a lock, a leader', 'coordination/tooz_group.py'),
  pythonProgram('aiozk', 'a watch, a transaction, a lock', 'coordination/aiozk_recipes.py'),
  nodeProgram('kafka-node', '5.0.0', 'plain and gzip, a group and its offsets'),
  nodeProgram('no-kafka', '3.4.4', 'plain and gzip, a group and its offsets'),
  program(
    'segmentio/kafka-go and go-zookeeper (Go)',
    'codecs, a group of two; watches, multi, a lock',
    async ({ toolbox }, { bootstrap, zookeeper }) => {
      const compiled = await toolbox.goProgram('programs/go');
      return run(compiled, [bootstrap, zookeeper, '500'], { timeoutMs: LIMIT_MS });
    },
  ),
  program(
    'Apache Curator 5.9.0 (Java)',
    'recipes, caches, discovery, a session that ends',
    async ({ toolbox }, { zookeeper }) => {
      const classPath = await toolbox.compileJava('curator', await toolbox.curator(), [
        'test/compat/java/CuratorRecipes.java',
      ]);
      return toolbox.java(classPath, 'CuratorRecipes', [zookeeper], { timeoutMs: LIMIT_MS });
    },
  ),
  program(
    'Kafka Streams 3.9.2 (Java)',
    'counts over repartition and changelog topics, at least once and exactly once',
    async ({ toolbox }, { bootstrap }) => {
      const classPath = await toolbox.compileJava('streams', await toolbox.kafkaStreams(), [
        'test/compat/java/StreamsCounts.java',
      ]);
      const workspace = new Workspace();
      try {
        const seen: string[] = [];
        for (const guarantee of ['at_least_once', 'exactly_once_v2']) {
          const args = [bootstrap, workspace.dir(guarantee), '2000', guarantee];
          const { stdout } = await toolbox.java(classPath, 'StreamsCounts', args, { timeoutMs: LIMIT_MS });
          seen.push(lastLine(stdout));
        }
        return { stdout: seen.join('; ') };
      } finally {
        workspace.remove();
      }
    },
  ),
];
