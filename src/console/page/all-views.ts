import { overviewViews } from './areas/overview/views.ts';
import { topicView } from './areas/topics/topic.tsx';
import { topicsView } from './areas/topics/topics.tsx';
import type { View } from './view.ts';

/** In the order of the menu. */
export const allViews: readonly View[] = [
  ...overviewViews,
  topicsView,
  topicView,
  // groups
  // access
  // znodes
];
