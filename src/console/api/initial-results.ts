/** The calls without input whose results can arrive with the HTML, so that the first render needs no request. */
export const INITIAL_CALLS = ['about', 'overview'] as const;

/** The id of the JSON script element that holds those results, by call name. */
export const INITIAL_RESULTS_ID = 'initial-results';
