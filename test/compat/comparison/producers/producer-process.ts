import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { THRIFTY, type Toolbox } from '../../../../tools/peers/toolbox.ts';
import type { ProducerCell } from './conditions.ts';

const FOLDER = 'comparison/producers';
const TIMEOUT_MS = 120_000;

type Command = readonly [program: string, ...args: string[]];

/** Installs a client. Its command also needs the bootstrap servers, the topic and the codec. */
export async function commandOf(client: ProducerCell['client'], toolbox: Toolbox): Promise<Command> {
  if (client === 'franz-go' || client === 'Sarama') return [await toolbox.goProgram(FOLDER), client];
  if (client !== 'Java')
    return [await toolbox.python(FOLDER), join(toolbox.sources, FOLDER, 'producer.py'), client];
  const source = `test/compat/${FOLDER}/LineProducer.java`;
  const classPath = await toolbox.compileJava('line-producer', await toolbox.apache(), [source]);
  return ['java', ...THRIFTY, '-cp', classPath, 'LineProducer'];
}

/**
 * Another vendor's idempotent producer. Each line of its input has values that are separated by spaces. It sends
 * them together, prints `VALUE ERROR` for each one that fails, and then prints `done`.
 */
export class ProducerProcess {
  readonly acknowledged: string[] = [];
  /** One for each failed send. */
  readonly errors: string[] = [];
  private readonly child: ChildProcessWithoutNullStreams;
  private readonly lines: AsyncIterator<string>;
  private readonly closed: Promise<unknown>;
  private diagnostics = '';

  constructor([program, ...args]: Command) {
    this.child = spawn(program, args, { timeout: TIMEOUT_MS, killSignal: 'SIGKILL' });
    const note = (text: unknown): void => {
      this.diagnostics += String(text);
    };
    this.child.on('error', note);
    this.child.stdin.on('error', note);
    this.child.stderr.on('data', note);
    this.closed = new Promise((resolve) => this.child.on('close', resolve));
    this.lines = createInterface(this.child.stdout)[Symbol.asyncIterator]();
  }

  async send(values: readonly string[]): Promise<void> {
    const succeeded = new Set(values);
    this.child.stdin.write(`${values.join(' ')}\n`);
    for (let line = await this.nextLine(); line !== 'done'; line = await this.nextLine()) {
      const [value = '', ...error] = line.split(' ');
      if (!succeeded.delete(value)) throw new Error(`the producer printed an unexpected line: ${line}`);
      this.errors.push(error.join(' '));
    }
    this.acknowledged.push(...succeeded);
  }

  async close(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.closed;
  }

  private async nextLine(): Promise<string> {
    const line = await this.lines.next();
    if (line.done !== true) return line.value;
    await this.closed;
    const reason = this.child.killed ? `did not finish within ${TIMEOUT_MS} ms` : 'has exited';
    throw new Error(`the producer ${reason}:\n${this.diagnostics}`);
  }
}
