/**
 * Messages exchanged between members of classic consumer groups, opaque to the broker. An int16 version
 * precedes each.
 */
import { array, bytes, int32, message, string } from '../schema/index.ts';

/** A member's subscription: the metadata in JoinGroup. */
export const ConsumerProtocolSubscription = message(
  'ConsumerProtocolSubscription',
  { kind: 'data', versions: '0-3', flexible: 'none' },
  {
    topics: array('0+', 'string'),
    userData: bytes('0+', { nullable: '0+', default: null }),
    ownedPartitions: array(
      '1+',
      {
        topic: string('1+'),
        partitions: array('1+', 'int32'),
      },
      { ignorable: true },
    ),
    generationId: int32('2+', { default: -1, ignorable: true }),
    rackId: string('3+', { nullable: '3+', default: null, ignorable: true }),
  },
);

/** A member's assigned partitions: the assignment in SyncGroup. */
export const ConsumerProtocolAssignment = message(
  'ConsumerProtocolAssignment',
  { kind: 'data', versions: '0-3', flexible: 'none' },
  {
    assignedPartitions: array('0+', {
      topic: string('0+'),
      partitions: array('0+', 'int32'),
    }),
    userData: bytes('0+', { nullable: '0+', default: null }),
  },
);
