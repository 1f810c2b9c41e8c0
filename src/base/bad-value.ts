/**
 * An invalid setting value. The message is written to follow `key=value`, as in "is not a whole number: give
 * ...".
 */
export class BadValue extends Error {
  override name = 'BadValue';
}
