import { DataValidator } from './data-validator.ts';
import { linearPattern } from './pattern.ts';
import type { SchemaNode } from './schema-node.ts';
import type { StringFormats, Violation } from './validator.ts';

const describe = ({ path, message }: Violation): string => `value${path} ${message}`;

/**
 * Validates values. A wrong `format` is an error only if `isStrict`. Otherwise the first one is reported as a
 * warning, because JSON Schema leaves that check optional, and many producers write such values.
 */
export class ValueChecker {
  /** Ignores `format`. */
  readonly plain: DataValidator;
  private readonly maxReferences: number;
  private strict: DataValidator;
  /** Unset after the warning. */
  private warn: ((problem: string) => void) | undefined;

  constructor(maxReferences: number) {
    this.maxReferences = maxReferences;
    this.plain = new DataValidator(maxReferences);
    this.strict = this.plain;
  }

  useFormats(formats: StringFormats, warn: (problem: string) => void): void {
    this.strict = new DataValidator(this.maxReferences, linearPattern, formats);
    this.warn = warn;
  }

  /** See {@link DataValidator.accepts}. */
  accepts(root: SchemaNode, value: unknown, isStrict: boolean): boolean {
    return (isStrict || this.warn !== undefined ? this.strict : this.plain).accepts(root, value);
  }

  /** Throws if the value is invalid. */
  check(root: SchemaNode, value: unknown, isStrict: boolean): void {
    // Formats can also make a value valid, by telling the branches of a `oneOf` apart.
    const violation = this.strict.validate(root, value);
    if (violation === undefined) return;
    const fatal = isStrict || this.strict === this.plain ? violation : this.plain.validate(root, value);
    if (fatal !== undefined) throw new Error(describe(fatal));
    this.warn?.(describe(violation));
    this.warn = undefined;
  }
}
