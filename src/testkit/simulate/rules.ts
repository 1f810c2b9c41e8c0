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

const SHOWN = 5;

/** In the end every item of `sent` is in `seen`. Both are lists to which the program adds. */
export function nothingLost<S, T>(
  sent: readonly S[],
  seen: readonly T[],
  options: ItemOptions<S | T> = {},
): Rule {
  const idOf = identity('nothingLost', options, sent, seen);
  return {
    eventually() {
      const found = new Set(seen.map(idOf));
      const missing = sent.map(idOf).filter((id) => !found.has(id));
      if (missing.length === 0) return true;
      const more = missing.length > SHOWN ? ', ...' : '';
      return `${missing.length} of ${sent.length} never came: ${missing.slice(0, SHOWN).join(', ')}${more}`;
    },
  };
}

/** No item is in `seen` twice. */
export function noDuplicates<T>(seen: readonly T[], options: ItemOptions<T> = {}): Rule {
  const idOf = identity('noDuplicates', options, seen);
  const found = new Set<string>();
  const news = newsOf(seen);
  return {
    always() {
      for (const item of news()) {
        const id = idOf(item);
        if (found.has(id)) return `${id} came twice`;
        found.add(id);
      }
      return true;
    },
  };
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
  return {
    always() {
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
    },
  };
}

/** Gives what was added since the last call. */
function newsOf<T>(list: readonly T[]): () => readonly T[] {
  let known = 0;
  return () => {
    const news = list.slice(known);
    known = list.length;
    return news;
  };
}

function identity<T>(rule: string, { id }: ItemOptions<T>, ...lists: unknown[]): (item: T) => string {
  if (!lists.every(Array.isArray)) throw new TypeError(`${rule} takes arrays, to which the program adds`);
  return (item) => textOf(id === undefined ? (fieldOf(item, 'value') ?? item) : id(item));
}

function fieldOf(item: unknown, name: string): unknown {
  return typeof item === 'object' && item !== null ? Reflect.get(item, name) : undefined;
}

function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (typeof value !== 'object' || value === null) return String(value);
  return JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? String(part) : part));
}
