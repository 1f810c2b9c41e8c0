import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { ConcurrencyLimiter } from '../../../../src/base/concurrency-limiter.ts';
import { run } from '../../../../tools/peers/process.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { cellName } from '../cells.ts';
import type { Side } from '../table.ts';
import type { NetworkCell } from './conditions.ts';
import type { Observed } from './observe.ts';
import { currentNamespaces, UNSHARE } from './private-network.ts';
import { type Programs, programsOf } from './programs.ts';

const TIMEOUT_MS = 600_000;

export interface CellRun {
  readonly cell: NetworkCell;
  readonly programs: Programs;
  readonly machineNamespaces: readonly string[];
}

/** Runs a cell in its own namespaces. It has a slot of `starts` until its servers and clients are running. */
export async function runCell(cell: NetworkCell, side: Side, starts: ConcurrencyLimiter): Promise<Observed> {
  const given: CellRun = {
    cell,
    programs: await programsOf(side, cell.setup),
    machineNamespaces: currentNamespaces(),
  };
  const args = [...UNSHARE, process.execPath, join(import.meta.dirname, 'main.js'), JSON.stringify(given)];
  const workspace = new Workspace('network');
  const cwd = workspace.path;
  const log = workspace.file('cell.log', `${side.name}; ${cellName(cell)}\n`);
  try {
    const { lines, closed } = await starts.run(async () => {
      const child = spawn('unshare', args, { cwd, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' });
      child.stderr.on('data', (bytes: Buffer) => appendFileSync(log, bytes));
      const running = {
        lines: createInterface(child.stdout)[Symbol.asyncIterator](),
        closed: once(child, 'close'),
      };
      await running.lines.next();
      return running;
    });
    const [result, [code, signal]] = await Promise.all([lines.next(), closed]);
    if (code === 0) {
      appendFileSync(log, `${result.value}\n`);
      return JSON.parse(result.value) as Observed;
    }
    const logs = await run('sh', ['-c', 'tail -n 25 *.log'], { cwd });
    throw new Error(`the cell ended with ${code ?? signal} (limit ${TIMEOUT_MS} ms):\n${logs.stdout}`);
  } finally {
    workspace.remove();
  }
}
