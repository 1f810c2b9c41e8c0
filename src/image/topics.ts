import { ConfigError } from '../base/config-keys/config-error.ts';
import { shortened } from '../base/text.ts';

export interface InitialTopic {
  readonly name: string;
  /** Without a number, the broker's default applies. */
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs: Readonly<Record<string, string>>;
}

const TOPIC =
  /^([\w.-]{1,249})(?::([1-9]\d{0,8})(?::([1-9]\d{0,3})(?::((?:compact|delete)(?:,(?:compact|delete))?)?)?)?)?$/;

/** Parses wurstmeister's `KAFKA_CREATE_TOPICS`. Throws ConfigError. */
export function parseInitialTopics(list: string, separator = ','): InitialTopic[] {
  // Compose keeps quotes that follow the `=` in a list of variables.
  const items = list.replace(/^"(.*)"$/s, '$1').split(separator === "$'\\n'" ? '\n' : separator);
  return items
    .map((item) => item.trim())
    .filter((item) => item !== '')
    .map((item) => {
      const [, name, partitions, replicas, policy] = TOPIC.exec(item) ?? [];
      // With the default separator, the end of `a:1:1:compact,delete` would become a topic.
      if (name === undefined || item === 'compact' || item === 'delete')
        throw new ConfigError(
          `KAFKA_CREATE_TOPICS has the invalid item ${shortened(item)}: write name:partitions:replicas, optionally followed by :compact`,
        );
      const configs = policy === undefined ? {} : { 'cleanup.policy': policy };
      return {
        name,
        configs,
        ...(partitions !== undefined && { partitions: Number(partitions) }),
        ...(replicas !== undefined && { replicationFactor: Number(replicas) }),
      };
    });
}
