import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';
import { collisionKey } from '../../../wire/kafka/topic-name.ts';
import type { ControllerContext, TopicContext } from '../../controller/controller-context.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';
import type { TopicStore } from '../../zk/topic-store.ts';

export interface AwaitDeletionsDependencies {
  readonly env: Pick<Env, 'clock' | 'timers'>;
  readonly metadata: MetadataCache;
  readonly topics: Pick<TopicStore, 'deletions'>;
  /** Undefined if this broker is not the controller. */
  readonly controllerContext: () => ControllerContext | undefined;
}

const POLL_MS = 5;
/** For requests without a timeout. */
const DEFAULT_WAIT_MS = 5000;

/**
 * Waits for pending deletions that prevent the creation of these topics, and returns what is left of the
 * request's timeout. DeleteTopics responds before the replicas and znodes are gone, and `ZkAdminManager` (3.9)
 * rejects a creation until then, whereas KRaft accepts it.
 *
 * Does not wait for a deletion that is postponed because a replica is offline. Waits at most half of the
 * timeout, so that the client still receives the response.
 */
export async function awaitDeletions(
  { env, metadata, topics, controllerContext }: AwaitDeletionsDependencies,
  names: readonly string[],
  timeoutMs: number,
): Promise<number> {
  const context = controllerContext();
  if (context === undefined || names.length === 0) return timeoutMs;
  const keys = new Set(names.map(collisionKey));
  const marked = (await topics.deletions()).filter((name) => keys.has(collisionKey(name)));
  const deleted = marked.flatMap((name) => context.topics.get(name) ?? []);
  const isPending = (topic: TopicContext): boolean => {
    const current = context.topics.get(topic.name);
    if (current === undefined) return metadata.image.topic(topic.name) !== undefined;
    return current === topic && !topic.deletionIneligible;
  };
  const startMs = env.clock.monotonicMs();
  const limitMs = timeoutMs > 0 ? timeoutMs / 2 : DEFAULT_WAIT_MS;
  let waitedMs = 0;
  while (waitedMs < limitMs && controllerContext() === context && deleted.some(isPending)) {
    await pause(env.timers, POLL_MS);
    waitedMs = env.clock.monotonicMs() - startMs;
  }
  return timeoutMs > 0 ? Math.max(1, Math.ceil(timeoutMs - waitedMs)) : timeoutMs;
}
