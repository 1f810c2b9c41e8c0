import { isUint8Array } from 'node:util/types';
import { ByteWriter } from '../../../base/byte-writer.ts';
import type { ACL } from '../../../wire/zookeeper/data.ts';
import type { Auth } from './session.ts';
import type { Watch } from './watches.ts';
import { ZooKeeperError } from './zookeeper-error.ts';

/** Accepted types for node data. Strings are stored as UTF-8. */
export type DataInput = Uint8Array | string | null;

const INT32 = { least: -(2 ** 31), most: 2 ** 31 - 1 };

/**
 * Untyped callers can pass any value. Anything but bytes or a string is rejected, or it would be stored
 * incorrectly.
 */
function refuse(path: string, text: string): never {
  throw new ZooKeeperError('BADARGUMENTS', path, { text });
}

function shown(value: unknown): string {
  return value === null ? 'null' : Array.isArray(value) ? 'an array' : `a value of type ${typeof value}`;
}

export function toBytes(path: string, data: DataInput | undefined): Buffer | null {
  if (data === null || data === undefined) return null;
  if (typeof data === 'string') return Buffer.from(data);
  if (Buffer.isBuffer(data)) return data;
  if (isUint8Array(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  return refuse(path, `data is ${shown(data)}: use a Buffer or a string, for example from JSON.stringify()`);
}

export function toAuth({ scheme, auth }: { scheme: string; auth: Uint8Array | string }): Auth {
  if (typeof scheme !== 'string')
    return refuse('', `the scheme of an identity is ${shown(scheme)}: specify a string`);
  return { scheme, auth: toBytes('', auth) ?? refuse('', `auth is missing for scheme ${scheme}`) };
}

export function checkInt32(path: string, name: string, value: number): number {
  if (Number.isInteger(value) && value >= INT32.least && value <= INT32.most) return value;
  return refuse(path, `${name} is ${typeof value === 'number' ? value : shown(value)}: use a whole number`);
}

export function checkWatch(path: string, watch: Watch): void {
  if (typeof watch !== 'function') refuse(path, `the watch is ${shown(watch)}: pass the function itself`);
}

/** Whether a read sets a watch. As in Java, `null` and `false` mean that it does not. */
export function hasWatch(path: string, watch: Watch | undefined): boolean {
  if (watch) checkWatch(path, watch);
  return Boolean(watch);
}

/** Looks up a named value. An unknown name throws instead of falling back to a default. */
export function choose<T>(path: string, what: string, values: Readonly<Record<string, T>>, name: string): T {
  const value = Object.hasOwn(values, name) ? values[name] : undefined;
  return (
    value ?? refuse(path, `there is no ${what} ${String(name)}: use one of ${Object.keys(values).join(', ')}`)
  );
}

export function toAcl(path: string, acl: readonly ACL[]): ACL[] {
  if (!Array.isArray(acl)) return refuse(path, `acl is ${shown(acl)}: specify a list`);
  return acl.map((entry: ACL) => {
    const { perms, id } = entry ?? {};
    if (typeof id?.scheme !== 'string' || typeof id.id !== 'string') {
      return refuse(path, 'each entry of acl must be { perms, id: { scheme, id } }');
    }
    return { perms: checkInt32(path, 'perms', perms), id };
  });
}

/** Encodes a request before it is queued, so that an encoding error fails only that request. */
export function encoded(path: string, write: (writer: ByteWriter) => void): (writer: ByteWriter) => void {
  const body = new ByteWriter();
  try {
    write(body);
  } catch (cause) {
    throw new ZooKeeperError('BADARGUMENTS', path, { text: (cause as Error).message });
  }
  return (writer) => {
    for (const chunk of body.chunks()) writer.bytes(chunk);
  };
}
