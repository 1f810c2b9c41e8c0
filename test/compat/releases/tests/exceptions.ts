import type { Exception } from './verdict.ts';

export const EXCEPTIONS: readonly Exception[] = [];
