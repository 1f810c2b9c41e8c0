import { type Claim, type Place, placesAmong } from './contender.ts';
import { LEADERSHIP } from './leader-election.ts';
import { LOCK } from './lock.ts';
import { READ, WRITE } from './read-write-lock.ts';
import { permitOf } from './semaphore.ts';

const CLAIMS = { lock: LOCK, read: READ, write: WRITE, leadership: LEADERSHIP, permit: permitOf(1) };
type Want = keyof typeof CLAIMS;
const WANTS = new Map(Object.entries(CLAIMS).map(([wants, { label }]) => [label, wants as Want]));

/** Curator has a UUID in front, kazoo 32 digits; both order by the number alone, as we do. */
const FOREIGN_NAME = /^(?:_c_[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}-|[0-9a-f]{32})(\D+)(\d{10})$/;
const FOREIGN_CLAIMS = new Map<string, Claim>([
  ['lock-', LOCK],
  ['latch-', LEADERSHIP],
  ['lease-', CLAIMS.permit],
  ['__READ__', READ],
  ['__WRIT__', WRITE],
  ['__lock__', LOCK],
  ['__rlock__', READ],
]);

const UNDERSCORE = 0x5f;
const KAZOO_DIGITS = 32;

export interface Standing {
  readonly name: string;
  readonly wants: Want;
  /** Null for permits behind the first: how many there are is not stored. */
  readonly holds: boolean | null;
}

/** By three bytes of a name, for who has very many: a contender's ends in a digit, and has `_` first or behind kazoo's digits. */
export function mayContend(bytes: Buffer, start: number, length: number): boolean {
  const last = bytes[start + length - 1] ?? 0;
  if (last < 0x30 || last > 0x39) return false;
  return bytes[start] === UNDERSCORE || (length > KAZOO_DIGITS && bytes[start + KAZOO_DIGITS] === UNDERSCORE);
}

/** Who holds and who waits, for an onlooker: the first `most` contenders among the names of a node's children. */
export function standingsAmong(names: readonly string[], max: number): { total: number; first: Standing[] } {
  const places = [
    ...placesAmong(names).filter(({ label }) => WANTS.has(label)),
    ...names.flatMap(foreignPlace),
  ];
  const front = places.sort((a, b) => a.sequence - b.sequence).slice(0, max);
  // kazoo has one name for a lock and for the writer of one that is shared.
  const asWriters = front.map((place) =>
    place.label === LOCK.label ? { ...place, label: WRITE.label } : place,
  );
  const first = front.map(({ name, label }, at): Standing => {
    const wants = WANTS.get(label) ?? 'lock';
    const blocker = CLAIMS[wants].blockerOf(asWriters, at);
    return { name, wants, holds: blocker === 'any' ? null : blocker === undefined };
  });
  return { total: places.length, first };
}

function foreignPlace(name: string): Place[] {
  const [, mark = '', digits] = FOREIGN_NAME.exec(name) ?? [];
  const claim = FOREIGN_CLAIMS.get(mark);
  return claim === undefined ? [] : [{ name, label: claim.label, sequence: Number(digits) }];
}
