import type { View } from './view.ts';

/** In the order of the menu. */
export const allViews: readonly View[] = [
  // overview
  // topics
  // groups
  // access
  // znodes
];
