import type { ExpectedFailure } from '../suite.ts';

export const expectedFailures: readonly ExpectedFailure[] = [
  {
    kind: 'internals',
    reason: "Searches the broker's metric registry for quota sensors.",
    message: /needs internals: BrokerServer\.metrics/,
    tests: ['PlaintextConsumerTest.testQuotaMetricsNotCreatedIfNoQuotasConfigured'],
  },
  {
    kind: 'internals',
    reason: "Reads the changed setting from the broker's LogManager.",
    message: /needs internals: LogManager\.producerStateManagerConfig/,
    tests: ['ProducerIdExpirationTest.testDynamicProducerIdExpirationMs'],
  },
  {
    kind: 'setup',
    reason:
      'If the first member gets all partitions before the others join, moving them can take two heartbeat ' +
      'intervals of 5 s. The test waits 10 s.',
    message: /Did not get valid assignment/,
    isIntermittent: true,
    tests: ['ConsumerBounceTest.testConsumerReceivesFatalExceptionWhenGroupPassesMaxSize#2'],
  },
  {
    kind: 'setup',
    reason:
      'An interrupted consumer can close its connection without writing the request to leave the group (KAFKA-17397, KAFKA-18031).',
    message: /Consumer did not leave the consumer group/,
    isIntermittent: true,
    tests: ['PlaintextConsumerTest.testCloseLeavesGroupOnInterrupt'],
  },
];
