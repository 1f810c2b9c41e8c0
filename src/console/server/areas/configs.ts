import type { ConfigEntry } from '../../../clients/kafka/admin/config-entry.ts';
import type { ConfigRow, configCalls } from '../../api/configs.ts';
import { byText } from '../../api/lists.ts';
import type { AreaDependencies, Handlers } from '../common/handlers.ts';

export function configHandlers({ clusters }: AreaDependencies): Handlers<typeof configCalls> {
  return {
    async configs(resource, signal) {
      const options = { includeSynonyms: true, includeDocumentation: true, signal };
      const [found] = (await clusters.admin().describeConfigs([resource], options)).values();
      const rank = ({ isOwn, source }: ConfigRow) => (isOwn ? 0 : source === 'DEFAULT_CONFIG' ? 2 : 1);
      return (found?.entries ?? [])
        .map((entry) => rowOf(entry, `DYNAMIC_${resource.type}_CONFIG`))
        .sort((a, b) => rank(a) - rank(b) || byText(a.name, b.name));
    },
    async setConfig({ key: name, value, ...resource }, signal) {
      const changes = [
        value === null
          ? ({ name, operation: 'DELETE' } as const)
          : ({ name, operation: 'SET', value } as const),
      ];
      await clusters.admin().incrementalAlterConfigs([{ ...resource, changes }], { signal });
      return null;
    },
  };
}

function rowOf(entry: ConfigEntry, ownSource: string): ConfigRow {
  const { name, value, source, isSensitive, isReadOnly, synonyms } = entry;
  const fallback = synonyms.find((synonym) => synonym.source !== ownSource)?.value ?? null;
  // Strip tags, because Apache's brokers return documentation as HTML.
  const documentation = entry.documentation?.replace(/<\/?[a-z][^<>]*>/g, '').slice(0, 2000) ?? null;
  return {
    name,
    value,
    source,
    isOwn: source === ownSource,
    fallback,
    isSensitive,
    isReadOnly,
    documentation,
  };
}
