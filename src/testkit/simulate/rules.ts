import { isUtf8 } from 'node:buffer';
import { inspect } from 'node:util';

/** It holds with `true` or without a result. It is broken with `false`, with a text that says how, or by throwing. */
// biome-ignore lint/suspicious/noConfusingVoidType: a function of assertions has no result
export type Check = () => boolean | string | undefined | void;

/** Something that has to hold, whatever goes wrong. */
export interface Rule {
  /** Judged after every step of a process. */
  readonly always?: Check;
  /** Has to come true when the faults have stopped, and to stay so. */
  readonly eventually?: Check;
}

export interface ItemOptions<T> {
  /** What makes two items the same. Default: the `value` of what has one, else the item itself; objects by their JSON. */
  readonly id?: (item: T) => unknown;
}

export interface OrderOptions<S, T> extends ItemOptions<S | T> {
  /** Default: the `key` of the item that was sent. Items without one are in one order. */
  readonly key?: (item: S) => unknown;
}

/** The lists at which a ready-made rule looks. */
export interface Evidence {
  readonly seen: readonly unknown[];
  /** While this one is empty the rule cannot be broken. */
  readonly judged: readonly unknown[];
}

const SHOWN = 5;
const EVIDENCE = new WeakMap<Check, Evidence>();

/** Undefined for a check that is not ready-made. */
export function evidenceOf(check: Check): Evidence | undefined {
  return EVIDENCE.get(check);
}

/** In the end every item of `sent` is in `seen`. Both are lists to which the program adds. */
export function nothingLost<S, T>(
  sent: readonly S[],
  seen: readonly T[],
  options: ItemOptions<S | T> = {},
): Rule {
  const idOf = identity('nothingLost', options, sent, seen);
  const sentLength = lengthOf(sent);
  const eventually: Check = () => {
    const length = sentLength();
    const found = new Set(seen.map(idOf));
    const missing = sent.map(idOf).filter((id) => !found.has(id));
    if (missing.length === 0) return true;
    const more = missing.length > SHOWN ? ', ...' : '';
    return `${missing.length} of ${length} never came: ${missing.slice(0, SHOWN).join(', ')}${more}`;
  };
  EVIDENCE.set(eventually, { seen, judged: sent });
  return { eventually };
}

/** No item is in `seen` twice. */
export function noDuplicates<T>(seen: readonly T[], options: ItemOptions<T> = {}): Rule {
  const idOf = identity('noDuplicates', options, seen);
  const found = new Set<string>();
  const news = newsOf(seen);
  const always: Check = () => {
    for (const item of news()) {
      const id = idOf(item);
      if (found.has(id)) return `${id} came twice`;
      found.add(id);
    }
    return true;
  };
  EVIDENCE.set(always, { seen, judged: seen });
  return { always };
}

/**
 * The items of a key come into `seen` in the order that they have in `sent`, where they are put before they are sent. An item
 * that comes again is not judged again.
 */
export function orderPerKey<S, T>(
  sent: readonly S[],
  seen: readonly T[],
  options: OrderOptions<S, T> = {},
): Rule {
  const idOf = identity('orderPerKey', options, sent, seen);
  const keyOf = options.key ?? ((item: S) => fieldOf(item, 'key'));
  const places = new Map<string, { readonly key: string; readonly place: number }>();
  const latest = new Map<string, { readonly id: string; readonly place: number }>();
  const found = new Set<string>();
  const [newlySent, newlySeen] = [newsOf(sent), newsOf(seen)];
  const always: Check = () => {
    for (const item of newlySent()) {
      const id = idOf(item);
      if (!places.has(id)) places.set(id, { key: textOf(keyOf(item)), place: places.size });
    }
    for (const item of newlySeen()) {
      const id = idOf(item);
      if (found.has(id)) continue;
      found.add(id);
      const sending = places.get(id);
      if (sending === undefined) return `${id} came and is not among what was sent`;
      const { key, place } = sending;
      const last = latest.get(key);
      if (last !== undefined && last.place > place)
        return `${id} came after ${last.id}, which was sent later`;
      latest.set(key, { id, place });
    }
    return true;
  };
  EVIDENCE.set(always, { seen, judged: seen });
  return { always };
}

/** What is taken out of a list would never be judged. */
function lengthOf(list: readonly unknown[]): () => number {
  let { length } = list;
  return () => {
    if (list.length < length)
      throw new TypeError('items were taken out of a list of this rule, which may only grow');
    length = list.length;
    return length;
  };
}

/** Gives what was added since the last call. */
function newsOf<T>(list: readonly T[]): () => readonly T[] {
  const length = lengthOf(list);
  let known = 0;
  return () => {
    const news = list.slice(known);
    known = length();
    return news;
  };
}

function identity<T>(rule: string, { id }: ItemOptions<T>, ...lists: unknown[]): (item: T) => string {
  if (!lists.every(Array.isArray)) throw new TypeError(`${rule} takes arrays, to which the program adds`);
  return (item) => {
    const own = id === undefined ? (fieldOf(item, 'value') ?? item) : id(item);
    const text = textOf(own);
    // So does the JSON of every Map, Set and promise look: one such item would stand for all.
    const isBlank = own === undefined || (typeof own === 'object' && text === '{}');
    if (isBlank)
      throw new TypeError(
        `${rule} cannot tell items apart by ${inspect(own)}: give { id: (item) => ... } with a text or a number`,
      );
    return text;
  };
}

function fieldOf(item: unknown, name: string): unknown {
  return typeof item === 'object' && item !== null ? Reflect.get(item, name) : undefined;
}

function textOf(value: unknown): string {
  // As text, all bytes that are none would be the same.
  if (value instanceof Uint8Array) return Buffer.from(value).toString(isUtf8(value) ? 'utf8' : 'hex');
  if (typeof value !== 'object' || value === null) return String(value);
  return JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? String(part) : part));
}
