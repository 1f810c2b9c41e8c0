import { RE2JS, RE2JSException } from 're2js';
import type { Pace } from '../../../../base/pace.ts';
import type { ClusterImage } from '../../../metadata/cluster-image.ts';

/** Instructions of a compiled pattern: a list of a thousand topics has fewer. Each may cost a step for each letter of a name. */
const MOST_INSTRUCTIONS = 50_000;
/** Patterns whose matches are remembered; the one that was used longest ago is tried anew. */
const MOST_REMEMBERED = 1024;

/** What looking at a name takes, and trying a pattern on it, at worst. */
const LOOK_US = 0.2;
const TRY_US = 5;
const STEP_US = 0.02;
/** As much is done within a heartbeat. */
const AT_ONCE_US = 3000;

interface Search {
  readonly compiled: RE2JS;
  /** By name, of the topics of the last image that was gone through. */
  verdicts: ReadonlyMap<string, boolean>;
  found: { readonly image: WeakRef<ClusterImage>; readonly topicNames: readonly string[] } | undefined;
  isRunning: boolean;
}

function compile(pattern: string): RE2JS | string {
  try {
    const compiled = RE2JS.compile(pattern);
    return compiled.programSize() > MOST_INSTRUCTIONS ? 'it is too large' : compiled;
  } catch (error) {
    if (error instanceof RE2JSException) return error.message;
    throw error;
  }
}

/**
 * Finds the topics of regular expressions, which are RE2's as in Apache's broker: no pattern takes more than linear time. Among
 * many topics the search goes on in steps, and a later heartbeat finds its result.
 */
export class Patterns {
  private readonly pace: Pace;
  private readonly searches = new Map<string, Search>();

  constructor(pace: Pace) {
    this.pace = pace;
  }

  /** Why this is no pattern; undefined for a good one. */
  mistakeIn(pattern: string): string | undefined {
    const search = this.searchOf(pattern);
    return typeof search === 'string' ? search : undefined;
  }

  /** The names that match as a whole, in ascending order; undefined while they are not known. */
  matches(pattern: string, image: ClusterImage): readonly string[] | undefined {
    const search = this.searchOf(pattern);
    if (typeof search === 'string') return [];
    if (search.found?.image.deref() !== image && !search.isRunning) this.begin(search, image);
    return search.found?.topicNames;
  }

  /** Whether {@link Patterns.matches} has told of this image, and not of an earlier one. */
  isCurrent(pattern: string, image: ClusterImage): boolean {
    const search = this.searches.get(pattern);
    return search === undefined || search.found?.image.deref() === image;
  }

  private searchOf(pattern: string): Search | string {
    const known = this.searches.get(pattern);
    const compiled = known?.compiled ?? compile(pattern);
    if (typeof compiled === 'string') return compiled;
    const search = known ?? { compiled, verdicts: new Map(), found: undefined, isRunning: false };
    this.searches.delete(pattern);
    this.searches.set(pattern, search);
    for (const oldest of this.searches.keys()) {
      if (this.searches.size <= MOST_REMEMBERED) break;
      this.searches.delete(oldest);
    }
    return search;
  }

  private begin(search: Search, image: ClusterImage): void {
    search.isRunning = true;
    const steps = goThrough(search, image);
    let spentUs = 0;
    for (let step = steps.next(); step.done !== true; step = steps.next()) {
      spentUs += step.value;
      if (spentUs < AT_ONCE_US) continue;
      this.pace.later(() => void this.pace.run(steps, () => true));
      break;
    }
    this.pace.spend(spentUs);
  }
}

function* goThrough(search: Search, image: ClusterImage): Generator<number, void> {
  const verdicts = new Map<string, boolean>();
  const topicNames: string[] = [];
  const size = search.compiled.programSize();
  for (const { name } of image.topics()) {
    const known = search.verdicts.get(name);
    const matches = known ?? search.compiled.testExact(name);
    verdicts.set(name, matches);
    if (matches) topicNames.push(name);
    yield known === undefined ? TRY_US + name.length * size * STEP_US : LOOK_US;
  }
  search.verdicts = verdicts;
  search.found = { image: new WeakRef(image), topicNames: topicNames.sort() };
  search.isRunning = false;
}
