const NUMBER = '([-+]?\\d+)';
const TIME = `T(?:${NUMBER}H)?(?:${NUMBER}M)?(?:([-+]?)(\\d+)(?:[.,](\\d{0,9}))?S)?`;
const ISO_DURATION = new RegExp(`^([-+]?)P(?:${NUMBER}D)?(?:${TIME})?$`, 'i');

/**
 * Parses a duration such as `P3DT4H5M6.5S` to milliseconds, like Java's `Duration.parse`. Returns undefined
 * for invalid text.
 */
export function isoDurationMs(text: string): number | undefined {
  const match = ISO_DURATION.exec(text);
  const [, sign, days, hours, minutes, secondsSign, seconds, fraction] = match ?? [];
  const isEmpty = [days, hours, minutes, seconds].every((part) => part === undefined);
  if (match === null || isEmpty || /T$/i.test(text)) return undefined;
  const wholeSeconds = Number(`${seconds ?? 0}.${fraction ?? 0}`) * (secondsSign === '-' ? -1 : 1);
  const minutesAll = (Number(days ?? 0) * 24 + Number(hours ?? 0)) * 60 + Number(minutes ?? 0);
  return (minutesAll * 60_000 + wholeSeconds * 1000) * (sign === '-' ? -1 : 1);
}
