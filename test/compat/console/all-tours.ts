import { frameTour } from './frame-tour.ts';
import type { Tour } from './tour.ts';

export const allTours: readonly Tour[] = [
  frameTour,
  // overview

  // topics

  // records

  // groups

  // access

  // znodes
];
