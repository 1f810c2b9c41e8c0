import { JavaError } from '../java/java-error.ts';

/** Compiles a topic pattern like `TopicFilter`, where commas separate alternatives. Throws JavaError. */
export function topicPattern(text: string): RegExp {
  const pattern = text
    .trim()
    .replaceAll(',', '|')
    .replaceAll(' ', '')
    .replace(/^["']+/, '')
    .replace(/["']+$/, '');
  try {
    return new RegExp(`^(?:${pattern})$`, 's');
  } catch {
    throw new JavaError('java.lang.RuntimeException', `${pattern} is an invalid regex.`);
  }
}
