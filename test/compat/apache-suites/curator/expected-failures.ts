import type { ExpectedFailure } from '../suite.ts';

export const expectedFailures: readonly ExpectedFailure[] = [
  {
    kind: 'internals',
    reason: 'They install ChaosMonkeyCnxnFactory, a Java class that drops connections inside the server.',
    tests: [
      'TestLeaderSelectorEdges.flappingTest',
      'TestLeaderSelectorEdges.createProtectedNodeInBackgroundTest',
      'TestLeaderSelectorEdges.createProtectedNodeInBackgroundTestNoRetry',
    ],
    message: /Connection has not been lost|Callback has not been called/,
  },
];
