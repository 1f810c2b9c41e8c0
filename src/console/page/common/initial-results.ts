import { INITIAL_RESULTS_ID } from '../../api/initial-results.ts';

/** The results that arrived with the HTML, by call name. Cleared after the first render, because they get stale. */
export const initialResults = new Map<string, unknown>(
  Object.entries(JSON.parse(document.getElementById(INITIAL_RESULTS_ID)?.textContent ?? '{}') as object),
);
