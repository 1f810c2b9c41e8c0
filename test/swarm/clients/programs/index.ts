import type { ClientProgram } from '../program.ts';
import { consumerProgram } from './consumer.ts';

export const clientPrograms: readonly ClientProgram[] = [
  // One system each, named `clients-NAME`.
  consumerProgram,
];
