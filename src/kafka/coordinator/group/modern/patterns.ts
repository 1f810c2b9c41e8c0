import type { RE2JS } from 're2js';
import type { TimeSlicer } from '../../../../base/time-slicer.ts';
import type { Clock } from '../../../../env/clock.ts';
import type { ClusterImage } from '../../../metadata/cluster-image.ts';
import { compilePattern, matchCostUs } from '../../client-pattern.ts';
import type { PatternMatches } from '../state/modern-records.ts';

/** Total instructions of cached patterns, about 70 bytes each. The least recently used pattern is evicted. */
const MAX_CACHED_INSTRUCTIONS = 500_000;
/** Fixed overhead per cached pattern, in instructions. */
const SEARCH_INSTRUCTIONS = 500;

/** Worst-case microseconds to check a known name. */
const CHECK_US = 0.2;
/** Maximum time spent matching within a heartbeat. */
const MAX_INLINE_US = 3000;

/** The topics of an image whose whole name matches, and when the search started. */
interface Found extends PatternMatches {
  readonly image: ClusterImage;
}

interface Search {
  readonly compiled: RE2JS;
  found: Found | undefined;
  isRunning: boolean;
}

function weightOf({ compiled }: Search): number {
  return compiled.programSize() + SEARCH_INSTRUCTIONS;
}

/**
 * Resolves regex subscriptions to topics. Uses RE2, like Apache's broker, so matching takes linear time. With
 * many topics the search continues in the background, and a later heartbeat picks up the result.
 */
export class Patterns {
  private readonly clock: Clock;
  private readonly pace: TimeSlicer;
  private readonly searches = new Map<string, Search>();
  private weight = 0;

  constructor(clock: Clock, pace: TimeSlicer) {
    this.clock = clock;
    this.pace = pace;
  }

  /** Returns the reason why a pattern is invalid, or undefined. */
  mistakeIn(pattern: string): string | undefined {
    const search = this.searchOf(pattern);
    return typeof search === 'string' ? search : undefined;
  }

  /** Returns the matches in this image or, while that search runs, those of an earlier image, if any. */
  matches(pattern: string, image: ClusterImage): Found | undefined {
    const search = this.searchOf(pattern);
    if (typeof search === 'string') return { image, topicNames: [], timestampMs: this.clock.nowMs() };
    if (search.found?.image !== image && !search.isRunning) this.begin(search, image);
    return search.found;
  }

  private searchOf(pattern: string): Search | string {
    const known = this.searches.get(pattern);
    const compiled = known?.compiled ?? compilePattern(pattern, 'topic name');
    if (typeof compiled === 'string') return compiled;
    const search = known ?? { compiled, found: undefined, isRunning: false };
    if (!this.searches.delete(pattern)) this.weight += weightOf(search);
    this.searches.set(pattern, search);
    for (const [oldest, forgotten] of this.searches) {
      if (this.weight <= MAX_CACHED_INSTRUCTIONS || forgotten === search) break;
      this.searches.delete(oldest);
      this.weight -= weightOf(forgotten);
    }
    return search;
  }

  private begin(search: Search, image: ClusterImage): void {
    search.isRunning = true;
    const steps = scanTopics(search, image, this.clock.nowMs());
    let spentUs = 0;
    for (let step = steps.next(); step.done !== true; step = steps.next()) {
      spentUs += step.value;
      if (spentUs < MAX_INLINE_US) continue;
      this.pace.later(() => void this.pace.run(steps, () => true));
      break;
    }
    this.pace.spend(spentUs);
  }
}

/** Matches only the names that the previous search has not seen. */
function* scanTopics(search: Search, image: ClusterImage, timestampMs: number): Generator<number, void> {
  const { compiled, found } = search;
  const matched = new Set(found?.topicNames);
  const topicNames: string[] = [];
  for (const { name } of image.topics()) {
    const isSeen = found?.image.topic(name) !== undefined;
    if (isSeen ? matched.has(name) : compiled.testExact(name)) topicNames.push(name);
    yield isSeen ? CHECK_US : matchCostUs(compiled, name);
  }
  search.found = { image, topicNames: topicNames.sort(), timestampMs };
  search.isRunning = false;
}
