import { JavaError } from '../java/java-error.ts';

/** A command line error, with the message and class of joptsimple's exception. */
export class OptionError extends JavaError {
  override name = 'OptionError';

  private constructor(exception: string, message: string, cause?: JavaError) {
    super(`joptsimple.${exception}`, message, cause === undefined ? {} : { cause });
  }

  static unrecognized(option: string): OptionError {
    return new OptionError('UnrecognizedOptionException', `${option} is not a recognized option`);
  }

  static missingArgument(option: string): OptionError {
    return new OptionError('OptionMissingRequiredArgumentException', `Option ${option} requires an argument`);
  }

  static conversion(option: string, value: string): OptionError {
    const number = new JavaError('java.lang.NumberFormatException', `For input string: "${value}"`);
    const message = number.toJavaString();
    const cause = new JavaError('joptsimple.internal.ReflectionException', message, { cause: number });
    const refusal = `Cannot parse argument '${value}' of option ${option}`;
    return new OptionError('OptionArgumentConversionException', refusal, cause);
  }

  /** A value outside an enum. `pattern` lists the choices as the enum's converter does. */
  static notOneOf(option: string, value: string, pattern: string): OptionError {
    const why = `Value [${value}] is not one of [${pattern}]`;
    const cause = new JavaError('joptsimple.ValueConversionException', why);
    const refusal = `Cannot parse argument '${value}' of option ${option}`;
    return new OptionError('OptionArgumentConversionException', refusal, cause);
  }

  static multiple(option: string): OptionError {
    return new OptionError(
      'MultipleArgumentsForOptionException',
      `--${option} takes one value: remove the others`,
    );
  }

  static unavailable(options: readonly string[]): OptionError {
    return new OptionError(
      'UnavailableOptionException',
      `The chosen action does not use [${options.join(', ')}]: see --help for its options`,
    );
  }

  static missingOptions(options: readonly string[]): OptionError {
    return new OptionError(
      'MissingRequiredOptionsException',
      `Missing required option(s) [${options.join(', ')}]`,
    );
  }
}
