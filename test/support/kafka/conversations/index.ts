import type { Conversation } from '../conversation.ts';
import { configuring, describingServers, nonsense } from './administration.ts';
import { consumerGroups, convertingGroups } from './consumer-groups.ts';
import { fetching, fetchSessions } from './fetches.ts';
import { findingCoordinators, groupMembership, groupOffsets } from './groups.ts';
import { kafka4Administration } from './kafka-4-administration.ts';
import { kafka4Versions } from './kafka-4-versions.ts';
import { describingProducers, refusing } from './producers.ts';
import { reconfiguring } from './reconfiguration.ts';
import { epochEnds, listingOffsets, producing, sequences, topicRules } from './records.ts';
import { shareDelivery, shareState } from './share-delivery.ts';
import { shareGroups } from './share-groups.ts';
import { delegationTokens } from './tokens.ts';
import { creatingTopics, deletingTopics, growingTopics, metadata } from './topics.ts';
import { endingTransactions, transactionalOffsets, transactions } from './transactions.ts';
import { epochsOfTransactions, offsetsOfTransactions } from './transactions-2.ts';
import { quotas, scramCredentials } from './users.ts';

export const conversations: readonly Conversation[] = [
  creatingTopics,
  growingTopics,
  deletingTopics,
  metadata,
  producing,
  topicRules,
  sequences,
  listingOffsets,
  epochEnds,
  fetching,
  fetchSessions,
  describingServers,
  configuring,
  kafka4Administration,
  nonsense,
  findingCoordinators,
  groupMembership,
  groupOffsets,
  quotas,
  scramCredentials,
  delegationTokens,
  describingProducers,
  refusing,
  transactions,
  endingTransactions,
  transactionalOffsets,
  epochsOfTransactions,
  offsetsOfTransactions,
  kafka4Versions,
  reconfiguring,
  consumerGroups,
  convertingGroups,
  shareGroups,
  shareState,
  shareDelivery,
];
