import { errorMessage } from '../../base/error-message.ts';
import type { CompileRegExp } from '../../env/patterns.ts';
import { JavaError } from './java-error.ts';

/**
 * Compiles a Java regular expression that must match the whole text (`Matcher.matches`). Throws JavaError if
 * it is invalid.
 */
export function javaPattern(text: string, compile: CompileRegExp = RegExp): RegExp {
  try {
    return compile(`^(?:${text})$`, 's');
  } catch (error) {
    throw new JavaError('java.util.regex.PatternSyntaxException', `${errorMessage(error)}\n${text}`);
  }
}
