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
];
