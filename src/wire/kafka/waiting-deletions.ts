/**
 * Additions to the reassignment APIs for topic deletions that wait for offline brokers. They are tagged
 * fields, which Apache's brokers ignore.
 */

import { unknownTags } from './schema/field.ts';
import { array, type Draft, type Infer, type Message, message, string } from './schema/index.ts';

/** Apache numbers its tags from 0. */
const TAG = 0x534c;

export interface WaitingDeletion {
  readonly topic: string;
  /** The offline brokers that have not deleted their replicas. */
  readonly brokers: readonly number[];
}

/** In a ListPartitionReassignments response, if the request has it with an empty list. */
export const WaitingDeletions = message(
  'WaitingDeletions',
  { kind: 'data', versions: '0', flexible: '0+' },
  { deletions: array('0+', { topic: string('0+'), brokers: array('0+', 'int32') }) },
);

/** In an AlterPartitionReassignments request: the brokers for which the pending deletions need not wait. */
export const RetiredBrokers = message(
  'RetiredBrokers',
  { kind: 'data', versions: '0', flexible: '0+' },
  { brokers: array('0+', 'int32') },
);

interface Tagged {
  readonly [unknownTags]?: readonly { readonly tag: number; readonly data: Buffer }[];
}

/** Returns the field to spread into a request or response. */
export function deletionTag<M extends Message>(type: M, value: Draft<M>): Tagged {
  return { [unknownTags]: [{ tag: TAG, data: type.at(0).encode(value) }] };
}

/** Returns undefined if the field is absent, and throws MalformedError if it is invalid. */
export function readDeletionTag<M extends Message>(type: M, body: Tagged): Infer<M> | undefined {
  const field = body[unknownTags]?.find(({ tag }) => tag === TAG);
  return field && (type.at(0).decode(field.data) as Infer<M>);
}

export function waitingDeletionRemedy(brokers: readonly number[]): string {
  return `start broker ${brokers.join(' and ')}, or delete without waiting: streamkeeper broker drain ${brokers.join(' ')}`;
}
