import { invalidValue } from '../../../base/config-keys/config-error.ts';

export const METRICS_LISTENER = 'streamkeeper.metrics.listener';

/** `HOST:PORT`, `[IPv6]:PORT`, or `:PORT` for every interface. Throws ConfigError. */
export function metricsAddress(text: string): { host: string; port: number } {
  const [, v6, name, port] = /^(?:\[([^\]]+)\]|([^\s:/[\]]*)):(\d{1,5})$/.exec(text) ?? [];
  if (port === undefined || Number(port) > 65_535) {
    throw invalidValue(METRICS_LISTENER, text, 'Value must be HOST:PORT, such as 127.0.0.1:9404');
  }
  return { host: v6 ?? (name || '0.0.0.0'), port: Number(port) };
}
