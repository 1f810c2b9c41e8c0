import { aboutCalls } from './about.ts';

export const allCalls = {
  ...aboutCalls,
};

export type AllCalls = typeof allCalls;
