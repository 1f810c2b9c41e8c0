import { aboutCalls } from './about.ts';
import { configCalls } from './configs.ts';
import { overviewCalls } from './overview.ts';
import { topicCalls } from './topics.ts';

export const allCalls = {
  ...aboutCalls,
  ...overviewCalls,
  ...configCalls,
  ...topicCalls,
};

export type AllCalls = typeof allCalls;
