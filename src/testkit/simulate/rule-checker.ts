import { isMap } from 'node:util/types';
import { errorMessage } from '../../base/error-message.ts';
import { isPromise } from '../../base/realm.ts';
import { type Check, type Evidence, evidenceOf, type Rule } from './rules.ts';

/** A rule violation, which ends the run. */
export interface Breakage {
  readonly rule: string;
  readonly detail: string;
  readonly cause?: unknown;
}

type Checks = (readonly [name: string, check: Check])[];

/** Checks the rules of one run. */
export class RuleChecker {
  /** The lists of the built-in rules, by rule name. */
  readonly evidence: Map<string, Evidence> = new Map();
  private readonly always: Checks = [];
  private readonly eventually: Checks = [];

  constructor(rules: Readonly<Record<string, Rule>>) {
    if (typeof rules !== 'object' || rules === null || isPromise(rules) || isMap(rules)) {
      throw new TypeError('rules must return an object with a rule under each name');
    }
    for (const [name, rule] of Object.entries(rules)) {
      const parts = Object.entries(typeof rule === 'object' ? (rule ?? {}) : {});
      const isRule = parts.every(
        ([when, check]) => /^(always|eventually)$/.test(when) && typeof check === 'function',
      );
      if (parts.length === 0 || !isRule) {
        throw new TypeError(
          `'${name}' is not a rule: write { always: () => ... } or { eventually: () => ... }`,
        );
      }
      if (rule.always !== undefined) this.always.push([name, rule.always]);
      if (rule.eventually !== undefined) this.eventually.push([name, rule.eventually]);
    }
    for (const [name, check] of [...this.always, ...this.eventually]) {
      const evidence = evidenceOf(check);
      if (evidence !== undefined) this.evidence.set(name, evidence);
    }
  }

  broken(): Breakage | undefined {
    return firstFailing(this.always);
  }

  /** Returns the first `eventually` rule that does not hold yet. */
  outstanding(): Breakage | undefined {
    return firstFailing(this.eventually);
  }
}

function firstFailing(checks: Checks): Breakage | undefined {
  for (const [rule, check] of checks) {
    let verdict: unknown;
    try {
      verdict = check();
    } catch (cause) {
      return { rule, detail: errorMessage(cause), cause };
    }
    if (verdict === true || verdict === undefined) continue;
    if (verdict === false) return { rule, detail: 'it does not hold' };
    if (typeof verdict === 'string') return { rule, detail: verdict };
    const given = isPromise(verdict) ? 'a promise' : `a ${typeof verdict}`;
    throw new TypeError(
      `the rule '${rule}' returned ${given}: return true, false or a failure message synchronously`,
    );
  }
  return undefined;
}
