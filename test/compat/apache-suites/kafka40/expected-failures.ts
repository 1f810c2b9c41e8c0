import type { ExpectedFailure } from '../suite.ts';

export const expectedFailures: readonly ExpectedFailure[] = [];
