import type { SchemaChoice } from '../../clients/schema-registry/schema-registry.ts';
import { SchemaRegistry } from '../../clients/schema-registry/schema-registry.ts';
import { clientProperties } from './connection.ts';
import { takeRegistryWithTls } from './console-registry.ts';
import { DEFAULT_REGISTRY_URL, givenRegistryUrl, type RegistryClientFlags } from './registry-address.ts';
import { type SubcommandContext, UsageError } from './subcommand.ts';

/** Creates a registry client from the flags, and removes its settings from `properties`. */
export async function connectRegistry(
  { env, output, flags, signal }: SubcommandContext<RegistryClientFlags>,
  properties = clientProperties(env, flags),
  limits: { readonly timeoutMs?: number; readonly retries?: number } = {},
): Promise<SchemaRegistry> {
  const isInFile = properties.has('schema.registry.url') || properties.has('url');
  if (!isInFile) properties.set('schema.registry.url', DEFAULT_REGISTRY_URL);
  const url = givenRegistryUrl(flags);
  const options = await takeRegistryWithTls(env, url, properties);
  if (options === undefined) throw new UsageError('the schema registry URL is empty');
  // A lookup with its own time limit only gives a hint, and must not delay the subcommand.
  if (url === undefined && !isInFile && limits.timeoutMs === undefined)
    await (await import('./default-registry.ts')).checkDefaultRegistry(env, output, options, properties);
  const registry = new SchemaRegistry(
    { ...env, waitLog: output },
    { ...options, timeoutMs: flags.timeout, ...limits },
  );
  signal.addEventListener('abort', () => registry.close());
  return registry;
}

export function parseVersion(text: string): number | 'latest' {
  if (text === 'latest') return text;
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new UsageError(`${text} is not a version: specify a number from 1, or latest`);
}

/** Splits `SUBJECT@VERSION`. The default version is the latest. */
export function parseSubjectVersion(text: string): { subject: string; version: number | 'latest' } {
  const [, subject = text, version = 'latest'] = /^(.+)@(\d+|latest)$/s.exec(text) ?? [];
  return { subject, version: parseVersion(version) };
}

/** Parses a schema id, `SUBJECT` or `SUBJECT@VERSION`. */
export function parseSchemaChoice(text: string): SchemaChoice {
  return /^\d+$/.test(text) ? { id: Number(text) } : parseSubjectVersion(text);
}
