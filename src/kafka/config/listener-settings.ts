import type { ConfigLayers } from './broker-config.ts';

export function listenerPrefix(listenerName: string): string {
  return `listener.name.${listenerName.toLowerCase()}.`;
}

/**
 * Returns the `listener.name.NAME.key` settings by key. Per-broker values override cluster-wide ones, which
 * override the file.
 */
export function listenerSettings(layers: ConfigLayers, listenerName: string): Map<string, string> {
  const prefix = listenerPrefix(listenerName);
  const settings = new Map<string, string>();
  for (const layer of [layers.static, layers.dynamicDefault, layers.dynamicBroker]) {
    for (const [key, value] of layer)
      if (key.startsWith(prefix)) settings.set(key.slice(prefix.length), value);
  }
  return settings;
}
