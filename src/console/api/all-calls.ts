import { aboutCalls } from './about.ts';
import { configCalls } from './configs.ts';
import { topicCalls } from './topics.ts';

export const allCalls = {
  ...aboutCalls,
  ...configCalls,
  ...topicCalls,
};

export type AllCalls = typeof allCalls;
