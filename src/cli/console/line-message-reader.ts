import { errorMessage } from '../../base/error-message.ts';
import type { CompileRegExp } from '../../env/patterns.ts';
import { JavaError } from '../java/java-error.ts';
import { javaSplit } from '../java/java-split.ts';

/** The record parsed from a line. */
export interface LineRecord {
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: readonly (readonly [name: string, value: string | null])[];
}

const DEFAULT_SEPARATORS = {
  'key.separator': '\t',
  'headers.separator': ',',
  'headers.delimiter': '\t',
  'headers.key.separator': ':',
};
const SEPARATOR_NAMES = Object.keys(DEFAULT_SEPARATORS) as (keyof typeof DEFAULT_SEPARATORS)[];

/** Pairs of separators that must differ. */
const DISTINCT = [
  ['headers.delimiter', 'headers.separator'],
  ['headers.delimiter', 'headers.key.separator'],
  ['headers.separator', 'headers.key.separator'],
] as const;

/**
 * Parses lines like Apache's `kafka.tools.ConsoleProducer$LineMessageReader`: `headers<TAB>key<TAB>value`,
 * with headers and key enabled by `parse.headers` and `parse.key`.
 */
export class LineMessageReader {
  private readonly separators = { ...DEFAULT_SEPARATORS };
  private readonly parsesKey: boolean;
  private readonly parsesHeaders: boolean;
  private readonly ignoresErrors: boolean;
  private readonly nullMarker: string | undefined;
  private readonly headersSeparator: RegExp;
  private lineNumber = 0;

  /** Throws {@link JavaError} (`KafkaException`) for ambiguous separators. */
  constructor(properties: ReadonlyMap<string, string>, compile: CompileRegExp = RegExp) {
    const flag = (name: string) => properties.get(name)?.trim().toLowerCase() === 'true';
    for (const name of SEPARATOR_NAMES)
      this.separators[name] = properties.get(name) ?? DEFAULT_SEPARATORS[name];
    this.parsesKey = flag('parse.key');
    this.parsesHeaders = flag('parse.headers');
    this.ignoresErrors = flag('ignore.error');
    this.nullMarker = properties.get('null.marker');
    this.headersSeparator = pattern(this.separators['headers.separator'], compile);
    this.checkSeparators();
  }

  /**
   * Throws {@link JavaError} (`KafkaException`) if the line lacks an enabled part, unless errors are ignored.
   */
  read(line: string): LineRecord {
    this.lineNumber++;
    let at = 0;
    const take = (isWanted: boolean, separator: string, name: string): string | undefined => {
      if (!isWanted) return undefined;
      const end = line.indexOf(separator, at);
      if (end < 0) {
        if (this.ignoresErrors) return undefined;
        throw kafkaException(`No ${name} found on line number ${this.lineNumber}: '${line}'`);
      }
      const part = line.slice(at, end);
      at = end + separator.length;
      return part;
    };
    const headers = take(this.parsesHeaders, this.separators['headers.delimiter'], 'headers delimiter');
    const key = take(this.parsesKey, this.separators['key.separator'], 'key separator');
    return {
      key: this.orNull(key),
      value: this.orNull(line.slice(at)),
      headers: headers === undefined || headers === this.nullMarker ? [] : this.splitHeaders(headers),
    };
  }

  private orNull(text: string | undefined): string | null {
    return text === undefined || text === this.nullMarker ? null : text;
  }

  private splitHeaders(headers: string): [string, string | null][] {
    const separator = this.separators['headers.key.separator'];
    return javaSplit(headers, this.headersSeparator).map((pair) => {
      const at = pair.indexOf(separator);
      if (at < 0) {
        if (this.ignoresErrors) return [pair, null];
        const where = `in pair '${pair}' on line number ${this.lineNumber}`;
        throw kafkaException(`No header key separator found ${where}`);
      }
      const name = pair.slice(0, at);
      if (name === this.nullMarker) {
        throw kafkaException(
          `The header key ${name} equals null.marker: rename the header or choose another marker`,
        );
      }
      return [name, this.orNull(pair.slice(at + separator.length))];
    });
  }

  private checkSeparators(): void {
    for (const [a, b] of DISTINCT) {
      if (this.separators[a] === this.separators[b]) throw kafkaException(`${a} and ${b} may not be equal`);
    }
    for (const name of SEPARATOR_NAMES) {
      if (this.nullMarker === this.separators[name]) {
        throw kafkaException(`null.marker and ${name} may not be equal`);
      }
    }
  }
}

function kafkaException(message: string): JavaError {
  return new JavaError('org.apache.kafka.common.KafkaException', message);
}

/** The header separator is a regular expression. */
function pattern(text: string, compile: CompileRegExp): RegExp {
  try {
    return compile(text, 'g');
  } catch (error) {
    const reason = errorMessage(error);
    throw new JavaError('java.util.regex.PatternSyntaxException', `${reason} near index 0\n${text}`);
  }
}
