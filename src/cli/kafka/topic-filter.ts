import type { CompileRegExp } from '../../env/patterns.ts';
import { JavaError } from '../java/java-error.ts';

/** Compiles a topic pattern like `TopicFilter`, where commas separate alternatives. Throws JavaError. */
export function topicPattern(text: string, compile: CompileRegExp = RegExp): RegExp {
  const pattern = text
    .trim()
    .replaceAll(',', '|')
    .replaceAll(' ', '')
    .replace(/^["']+/, '')
    .replace(/["']+$/, '');
  try {
    return compile(`^(?:${pattern})$`, 's');
  } catch {
    throw new JavaError('java.lang.RuntimeException', `${pattern} is an invalid regex.`);
  }
}
