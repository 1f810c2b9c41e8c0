import { CliError } from '../common/failure.ts';
import { OptionError } from './option-error.ts';
import type { OptionSpec, OptionSpecs } from './option-spec.ts';

/** A parsed command line, by option name. */
export class OptionSet<Name extends string = string> {
  private readonly specs: OptionSpecs;
  private readonly given: ReadonlyMap<string, readonly string[]>;
  /** The non-option arguments. */
  readonly rest: readonly string[];
  /** The option names in command line order, including repeats. */
  readonly order: readonly string[];

  constructor(
    specs: OptionSpecs,
    given: ReadonlyMap<string, readonly string[]>,
    line: { readonly rest: readonly string[]; readonly order: readonly string[] },
  ) {
    this.specs = specs;
    this.given = given;
    this.rest = line.rest;
    this.order = line.order;
  }

  /** Whether the option was given, with or without a value. */
  has(name: Name): boolean {
    return this.given.has(name);
  }

  /** Returns all values of an option in order, or its defaults if it has none. */
  all(name: Name): readonly string[] {
    const values = this.given.get(name) ?? [];
    return values.length > 0 ? values : (this.spec(name).defaults ?? []);
  }

  /** Returns the value of a single-valued option. Throws {@link OptionError} if there are several. */
  text(name: Name): string | undefined {
    const values = this.all(name);
    if (values.length > 1) throw OptionError.multiple(name);
    return values[0];
  }

  /** Like {@link text}, for an option that has a default or was already checked. */
  required(name: Name): string {
    const value = this.text(name);
    if (value === undefined) throw new CliError(`--${name} needs a value`);
    return value;
  }

  /**
   * Returns an `Integer` or `Long` as a number, which may lose precision. Throws {@link OptionError} if it is
   * invalid.
   */
  number(name: Name): number | undefined {
    const value = this.bigint(name);
    return value === undefined ? undefined : Number(value);
  }

  /**
   * Returns an `Integer` or `Long`. As in Java, an invalid value throws {@link OptionError} only when it is
   * read.
   */
  bigint(name: Name): bigint | undefined {
    const value = this.text(name);
    return value === undefined ? undefined : integerOf(name, this.spec(name), value);
  }

  private spec(name: string): OptionSpec {
    const spec = this.specs[name];
    if (spec === undefined) throw new TypeError(`the command has no option --${name}`);
    return spec;
  }
}

const RANGES: Readonly<Record<string, readonly [bigint, bigint]>> = {
  Integer: [-(2n ** 31n), 2n ** 31n - 1n],
  Long: [-(2n ** 63n), 2n ** 63n - 1n],
};

function integerOf(name: string, { type = '' }: OptionSpec, value: string): bigint {
  const [least, most] = RANGES[type] ?? [0n, 0n];
  const number = /^[+-]?\d+$/.test(value) ? BigInt(value.replace(/^\+/, '')) : undefined;
  if (number === undefined || number < least || number > most) throw OptionError.conversion(name, value);
  return number;
}
