import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { constants } from 'node:os';
import { Workspace } from '../../tools/workspace.ts';

/**
 * On SIGINT and SIGTERM, kills the processes that are started after this call, removes their data and exits.
 * Servers that are left running would distort the next run.
 */
export function cleanUpOnSignal(): void {
  const children = new Set<ChildProcess>();
  subscribe('child_process', (message) => {
    const child = (message as { readonly process: ChildProcess }).process;
    children.add(child.once('close', () => children.delete(child)));
  });
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      for (const child of children) child.kill('SIGKILL');
      Workspace.removeAll();
      process.exit(128 + constants.signals[signal]);
    });
  }
}
