import type { CompileRegExp } from '../../env/patterns.ts';
import { isRe2Pattern, Re2RegExp } from './re2-regexp.ts';

/** Compiles the terminal's patterns in one run. Those of a link use RE2, so that they cannot freeze the page. */
export class RunPatterns {
  isFromLink = false;
  /** False once the run has used a pattern that its link could not. */
  isShareable = true;

  readonly compile: CompileRegExp = (source, flags) => {
    // A replay must also refuse what the original run refused.
    const native = new RegExp(source, flags);
    if (this.isFromLink) return new Re2RegExp(source, flags);
    this.isShareable &&= isRe2Pattern(source);
    return native;
  };
}
