import type { Evidence } from './rules.ts';

type EvidenceByRule = ReadonlyMap<string, Evidence>;

/** Tracks the built-in rules across all seeds, to detect rules that pass without checking anything. */
export class Audit {
  private readonly formerLists = new WeakSet<readonly unknown[]>();
  private readonly hasJudged = new Map<string, boolean>();

  /** The rules whose list was empty in every run. */
  get idleRules(): string[] {
    return [...this.hasJudged].filter(([, has]) => !has).map(([rule]) => rule);
  }

  /** Rejects lists reused from an earlier run, whose items would hide losses in later runs. */
  begin(evidence: EvidenceByRule): void {
    for (const [rule, { seen }] of evidence) {
      if (seen.length === 0 || !this.formerLists.has(seen)) continue;
      throw new TypeError(`the list of '${rule}' has items from a previous run: create it inside program`);
    }
  }

  end(evidence: EvidenceByRule): void {
    for (const [rule, { seen, judged }] of evidence) {
      this.formerLists.add(seen);
      if (this.hasJudged.get(rule) !== true) this.hasJudged.set(rule, judged.length > 0);
    }
  }
}
