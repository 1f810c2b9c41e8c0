import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { PortBlock } from '../../../tools/peers/claims.ts';
import { SHORT_LIVED } from '../../../tools/peers/toolbox.ts';
import { Workspace } from '../../../tools/workspace.ts';
import type { ClassResult, TestResult } from './results.ts';
import type { Selection } from './suite.ts';

/** Longer than the timeout of any test, which JUnit cannot enforce if the test ignores interrupts. */
const SILENCE_LIMIT_MS = 15 * 60_000;

const FLAGS = [
  ...SHORT_LIVED,
  '-Xmx700m',
  // Replaced constructors do not call the constructor of their superclass.
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
  '-Djava.security.manager=allow',
  '-Djava.net.preferIPv4Stack=true',
  '-Dzookeeper.admin.enableServer=false',
  ...['lang', 'util', 'nio', 'io'].map((name) => `--add-opens=java.base/java.${name}=ALL-UNNAMED`),
];

/** A JVM that runs test classes one after the other. `Runner.java` describes the protocol. */
export class TestJvm {
  private readonly workspace = new Workspace('apache-suites');
  private readonly ports: PortBlock;
  private readonly child: ChildProcessWithoutNullStreams;
  private readonly lines: AsyncIterator<string>;
  private readonly exited: Promise<string>;
  private logFile = this.workspace.file('jvm.log', '');

  /** Takes over `ports`, and releases them in {@link stop}. */
  constructor(flags: readonly string[], ports: PortBlock) {
    const cwd = this.workspace.path;
    const { first, count } = ports.range;
    this.ports = ports;
    this.child = spawn(
      'java',
      [...FLAGS, `-Djava.io.tmpdir=${cwd}`, `-Dbuild.test.dir=${cwd}`, ...flags, 'suites.Runner'],
      {
        cwd,
        env: { ...process.env, FIRST_PORT: `${first}`, PORT_COUNT: `${count}` },
      },
    );
    this.lines = createInterface({ input: this.child.stdout })[Symbol.asyncIterator]();
    this.child.stderr.on('data', (bytes: Buffer) => appendFileSync(this.logFile, bytes));
    // Writing fails only if the JVM has ended, which `run` reports.
    this.child.stdin.on('error', () => undefined);
    this.exited = new Promise((resolve) => {
      this.child.on('error', (error) => resolve(error.message));
      this.child.on('close', (code, signal) => resolve(signal ?? `exit code ${code}`));
    });
  }

  async run({ className, methods }: Selection, logFile: string): Promise<ClassResult> {
    this.logFile = logFile;
    writeFileSync(logFile, '');
    this.child.stdin.write(`${className} ${methods}\n`);
    const tests: TestResult[] = [];
    const watchdog = setTimeout(() => this.child.kill('SIGKILL'), SILENCE_LIMIT_MS);
    try {
      for (let line = await this.lines.next(); line.done !== true; line = await this.lines.next()) {
        watchdog.refresh();
        if (line.value === 'done') return { className, tests };
        if (line.value.startsWith('{')) tests.push(JSON.parse(line.value));
        appendFileSync(logFile, `${line.value}\n`);
      }
      const cause = this.child.killed ? `no result within ${SILENCE_LIMIT_MS} ms` : await this.exited;
      return { className, tests, interruption: `the JVM ended early (${cause})` };
    } finally {
      clearTimeout(watchdog);
    }
  }

  /** The host process ends with the JVM. */
  async stop(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.exited;
    this.ports.release();
    this.workspace.remove();
  }
}
