import type { ConfigSources } from '../../env/config-sources.ts';
import { nodeConfigSources } from '../../env/node/node-config-sources.ts';
import { resolveConfigProviders } from '../../security/config-providers.ts';

/** The settings that a command reads itself, with the references to config providers resolved. Throws ConfigError. */
export function providedSettings(
  settings: Iterable<readonly [string, string]>,
  isUsed: (key: string) => boolean,
  sources: ConfigSources = nodeConfigSources,
): Map<string, string> {
  const { values } = resolveConfigProviders(new Map(settings), { sources, isUsed });
  return new Map([...values].filter(([key]) => isUsed(key)));
}
