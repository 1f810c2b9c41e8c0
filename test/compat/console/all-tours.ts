import { frameTour } from './frame-tour.ts';
import { overviewTour } from './overview-tour.ts';
import type { Tour } from './tour.ts';

export const allTours: readonly Tour[] = [
  frameTour,
  overviewTour,

  // topics

  // records

  // groups

  // access

  // znodes
];
