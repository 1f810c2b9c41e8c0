import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

/** Tells a program of ours that it is one. */
const MARK = 'STREAMKEEPER_COMPANION';
const END = 'end';
/** What a companion may take for its end when nobody is left who could ask for one. */
const ORPHAN_TIMEOUT_MS = 3000;

/** A program of ours in a process of its own that ends with this one, however this one ends. */
export interface Companion {
  readonly pid: number;
  /** The first line that it prints; undefined when it ends without one. */
  readonly firstLine: Promise<string | undefined>;
  /** Resolves when it has ended, with how: `SIGKILL`, `exit code 1`. */
  readonly ended: Promise<string>;
  /** Asks it to end in good order. */
  end(): void;
}

/** Starts a program of ours beside this one. What it has to say on standard error goes to that of this one. */
export function startCompanion(script: string, args: readonly string[]): Companion {
  const child = spawn(process.execPath, [script, ...args], {
    env: { ...process.env, [MARK]: '1' },
    // In a group of its own: Ctrl-C is for this process, which ends the others in their order.
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
  });
  const { pid, stdout } = child;
  if (pid === undefined || stdout === null) throw new Error(`${process.execPath} cannot be started`);
  const lines = createInterface({ input: stdout });
  const firstLine = new Promise<string | undefined>((resolve) => {
    lines.once('line', resolve);
    lines.once('close', () => resolve(undefined));
  });
  const ended = new Promise<string>((resolve) => {
    child.once('exit', (code, signal) => resolve(signal ?? `exit code ${code}`));
  });
  return {
    pid,
    firstLine,
    ended,
    end: () => {
      if (child.connected) child.send(END, () => undefined);
    },
  };
}

/**
 * In a companion: closes it when whoever has started it says so, or is gone. Then what it would wait for may be gone too,
 * and it does not wait for long. Nothing in any other program.
 */
export function closeAsCompanion(close: () => Promise<void>): void {
  if (process.env[MARK] === undefined || process.send === undefined) return;
  let isClosing = false;
  const end = (): void => {
    if (isClosing) return;
    isClosing = true;
    close().then(
      () => process.exit(0),
      (error: unknown) => {
        console.error(String(error));
        process.exit(1);
      },
    );
  };
  process.on('message', (message) => {
    if (message === END) end();
  });
  process.once('disconnect', () => {
    end();
    setTimeout(() => process.exit(1), ORPHAN_TIMEOUT_MS).unref();
  });
}
