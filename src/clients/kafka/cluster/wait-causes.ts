/** The wording of the warnings about errors that a client keeps retrying. */

import { type ErrorName, errorOf } from '../../../wire/kafka/errors.ts';
import type { BrokerError } from '../common/kafka-error.ts';

export const CONTROLLER = 'The controller';
export const NO_CONTROLLER =
  'no broker is known to be the controller: check that ZooKeeper has a quorum, and that the brokers reach it and each other';

export const TOO_FEW_REPLICAS =
  'the partition has fewer in-sync replicas than min.insync.replicas: start its other brokers, and check their disks';
const STALE_METADATA = 'the brokers disagree about the metadata: run streamkeeper doctor';

/** Errors whose own text does not say what to do when they last. */
const CAUSES: Partial<Readonly<Record<ErrorName, string>>> = {
  NOT_ENOUGH_REPLICAS: TOO_FEW_REPLICAS,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: TOO_FEW_REPLICAS,
  OFFSET_NOT_AVAILABLE:
    "the new leader's high watermark has not caught up: check that the partition has min.insync.replicas in-sync replicas",
  LEADER_NOT_AVAILABLE:
    'no leader is elected: check that the brokers of its replicas and a controller are running',
  NOT_LEADER_OR_FOLLOWER: STALE_METADATA,
  NOT_COORDINATOR: STALE_METADATA,
  COORDINATOR_NOT_AVAILABLE:
    'the coordinator cannot write to its internal topic: check that the topic has min.insync.replicas in-sync replicas',
  UNSTABLE_OFFSET_COMMIT: 'an open transaction holds offsets of the group, until it ends or times out',
};

const INTERNAL_TOPICS: ReadonlyMap<string, { readonly topic: string; readonly setting: string }> = new Map([
  ['group', { topic: '__consumer_offsets', setting: 'offsets.topic.replication.factor' }],
  ['transaction', { topic: '__transaction_state', setting: 'transaction.state.log.replication.factor' }],
  ['share', { topic: '__share_group_state', setting: 'share.coordinator.state.topic.replication.factor' }],
]);

export function topicSubject(topic: string): string {
  return `Topic ${topic}`;
}

export function groupSubject(groupId: string): string {
  return `Group ${groupId}`;
}

/** Turns the subject of an error into the start of a sentence. A single word is a partition, such as `orders-0`. */
export function asSubject(what: string): string {
  return what.includes(' ') ? what.charAt(0).toUpperCase() + what.slice(1) : `Partition ${what}`;
}

/** The topic that an error concerns as a whole. */
export function topicOf({ subject }: BrokerError): string | undefined {
  return /^topic (\S+)$/.exec(subject)?.[1];
}

/** The coordinator type, if the error is from a coordinator lookup. */
export function lookedUpCoordinator({ subject }: BrokerError): string | undefined {
  return /^the (\w+) coordinator of /.exec(subject)?.[1];
}

export function missingTopicCause(topic: string, similar: string | undefined): string {
  const question = similar === undefined ? '' : `. Did you mean ${similar}?`;
  return `topic ${topic} does not exist: create it, or check its name${question}`;
}

export function causeOf(error: BrokerError): string {
  const { code, errorCode, message, subject } = error;
  const internal = INTERNAL_TOPICS.get(lookedUpCoordinator(error) ?? '');
  if (internal !== undefined && code === 'COORDINATOR_NOT_AVAILABLE')
    return `its partition of ${internal.topic} has no leader, or that topic cannot be created: start the stopped brokers, or on a new cluster lower ${internal.setting} to the number of brokers (${code})`;
  const { text } = errorOf(errorCode);
  const reason = message.slice(`${subject}: `.length);
  // A specific reason from the broker or the client says more than the table.
  return reason === `${text} (${code})` ? `${CAUSES[code] ?? text} (${code})` : reason;
}
