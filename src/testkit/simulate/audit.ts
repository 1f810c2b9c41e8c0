import type { Evidence } from './rules.ts';

type EvidenceByRule = ReadonlyMap<string, Evidence>;

/** Follows the ready-made rules through all seeds, for the ways in which they hold without having judged anything. */
export class Audit {
  private readonly formerLists = new WeakSet<readonly unknown[]>();
  private readonly hasJudged = new Map<string, boolean>();

  /** Those whose list has stayed empty in every run. */
  get idleRules(): string[] {
    return [...this.hasJudged].filter(([, has]) => !has).map(([rule]) => rule);
  }

  /** What one run has seen would make up for all that later ones lose. */
  begin(evidence: EvidenceByRule): void {
    for (const [rule, { seen }] of evidence) {
      if (seen.length === 0 || !this.formerLists.has(seen)) continue;
      throw new TypeError(`the list of '${rule}' has the items of a former run: make it within program`);
    }
  }

  end(evidence: EvidenceByRule): void {
    for (const [rule, { seen, judged }] of evidence) {
      this.formerLists.add(seen);
      if (this.hasJudged.get(rule) !== true) this.hasJudged.set(rule, judged.length > 0);
    }
  }
}
