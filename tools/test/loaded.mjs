// Runs when all modules have been read, and before any of them runs. See loading.mjs.
import { restoreReads } from './loading.mjs';

restoreReads();
