import { javaDoubleText } from '../../../base/java-double.ts';

type QuotaType = 'LONG' | 'INT' | 'DOUBLE';

/** Quotas of users and clients, and of both together. */
export const clientQuotaKeys: ReadonlyMap<string, QuotaType> = new Map([
  ['producer_byte_rate', 'LONG'],
  ['consumer_byte_rate', 'LONG'],
  ['request_percentage', 'DOUBLE'],
  ['controller_mutation_rate', 'DOUBLE'],
]);

/** Quotas of addresses. */
export const ipQuotaKeys: ReadonlyMap<string, QuotaType> = new Map([['connection_creation_rate', 'INT']]);

/** Tolerance for accepting a double as an integer. */
const EPSILON = 1e-6;
const limits = { LONG: 2n ** 63n - 1n, INT: 2n ** 31n - 1n } as const;

/** Formats a quota for ZooKeeper. Returns undefined if the value does not fit the type. */
export function quotaText(type: QuotaType, value: number): string | undefined {
  if (Number.isNaN(value)) return undefined;
  if (type === 'DOUBLE') return javaDoubleText(value);
  if (!Number.isFinite(value)) return undefined;
  const whole = Math.trunc(value + EPSILON);
  if (Math.abs(whole - value) > EPSILON) return undefined;
  const [exact, most] = [BigInt(whole), limits[type]];
  // The maximum LONG rounds up by one as a double.
  if (exact === most + 1n && type === 'LONG') return String(most);
  return exact > most || exact < -most - 1n ? undefined : String(exact);
}
