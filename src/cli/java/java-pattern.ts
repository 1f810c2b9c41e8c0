import { errorMessage } from '../../base/error-message.ts';
import { JavaError } from './java-error.ts';

/**
 * Compiles a Java regular expression that must match the whole text (`Matcher.matches`). Throws JavaError if
 * it is invalid.
 */
export function javaPattern(text: string): RegExp {
  try {
    return new RegExp(`^(?:${text})$`, 's');
  } catch (error) {
    throw new JavaError('java.util.regex.PatternSyntaxException', `${errorMessage(error)}\n${text}`);
  }
}
