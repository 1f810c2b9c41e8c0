import { listenerPrefix } from './listener-settings.ts';
import { listOf } from './listeners.ts';

export const LISTENER_LISTS: readonly string[] = [
  'listeners',
  'advertised.listeners',
  'listener.security.protocol.map',
];

/** Removes the listeners that `controller.listener.names` of `file` names, and their settings. */
export function withoutControllerListeners(
  config: ReadonlyMap<string, string>,
  file: ReadonlyMap<string, string>,
): Map<string, string> {
  const names = listOf(file.get('controller.listener.names')).map((name) => name.toUpperCase());
  const kept = new Map(
    [...config].filter(([key]) => !names.some((name) => key.startsWith(listenerPrefix(name)))),
  );
  for (const key of LISTENER_LISTS) {
    const items = listOf(config.get(key)).filter(
      (item) => !names.includes(item.replace(/\s*:.*/, '').toUpperCase()),
    );
    if (items.length > 0) kept.set(key, items.join());
    else kept.delete(key);
  }
  return kept;
}
