import type { Env } from './env.ts';

/** Compiles a user's regular expression, for `test` and `matchAll`. Throws if it is invalid. */
export type CompileRegExp = (source: string, flags: '' | 'g' | 's') => RegExp;

export interface PatternEnv extends Env {
  /** If absent, JavaScript's own engine is used. */
  readonly compileRegExp?: CompileRegExp;
}
