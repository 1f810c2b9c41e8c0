import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { createAdmin } from '../../../src/clients/kafka/index.ts';
import { THRIFTY, type Toolbox } from '../../../tools/peers/toolbox.ts';
import { until } from '../../../tools/until.ts';
import { CLIENTS, PARTITIONS } from '../comparison/network/traffic.ts';
import type { Site } from './site.ts';

const SEND_INTERVAL_MS = 500;
const TOPICS = [...CLIENTS, 'orders'];

/** The programs that read their TLS files only once. Each client has a topic and a group of its name. */
const CLIENTS_OF = {
  java: ['java'],
  python: ['librdkafka'],
  node: ['native', 'transactional', 'facade'],
} as const;

type Restarted = keyof typeof CLIENTS_OF;
type Program = Restarted | 'reloading';
type Commands = Readonly<Record<Program, readonly [string, ...string[]]>>;

export async function installApplications(toolbox: Toolbox, checkout: string): Promise<Commands> {
  const folder = 'test/compat/comparison/network';
  const classPath = await toolbox.compileJava('network-clients', await toolbox.apache(), [
    `${folder}/Clients.java`,
  ]);
  const logging = `-Dlog4j.configuration=file:${join(toolbox.sources, 'java/log4j.properties')}`;
  return {
    java: ['java', ...THRIFTY, '-Xmx256m', logging, '-cp', classPath, 'Clients'],
    python: [await toolbox.python(), join(toolbox.root, folder, 'clients.py')],
    node: [process.execPath, join(toolbox.root, 'dist', folder, 'node-clients.js'), checkout],
    reloading: [process.execPath, join(import.meta.dirname, 'reloading-clients.js'), checkout],
  };
}

/**
 * Runs the client programs with the page's ACLs. As in the network comparison, a program sends each line of its input to
 * every partition, and prints `TOPIC acknowledged PARTITION VALUE`, `TOPIC read PARTITION VALUE` or `TOPIC failed ERROR`.
 */
export class Applications {
  private readonly site: Site;
  private readonly commands: Commands;
  private readonly children = new Map<Program, ChildProcessWithoutNullStreams>();
  /** Records as `TOPIC PARTITION VALUE`. */
  private readonly acknowledged = new Set<string>();
  private readonly read = new Set<string>();
  /** By `TOPIC PARTITION`. */
  private readonly lastRead = new Map<string, number>();
  private readonly failures: string[] = [];
  private timer: NodeJS.Timeout | undefined;
  private sent = 0;

  constructor(site: Site, commands: Commands) {
    this.site = site;
    this.commands = commands;
  }

  /** Creates the topics, users and ACLs. */
  async authorize(): Promise<void> {
    const { site } = this;
    await using admin = createAdmin(site.clientOptions('admin'));
    await admin.createTopics([...TOPICS, 'totals'].map((name) => ({ name })));
    await site.shell('new_password python; new_password node');
    await site.runBlock('--group billing');
    await site.runBlock('User:CN=counter');
    await site.runBlock('--transactional-id billing', { 'CN=app': 'node', billing: 'transactional' });
    for (const [program, clients] of Object.entries(CLIENTS_OF)) {
      const user = program === 'java' ? 'CN=java' : program;
      for (const name of clients)
        await site.runBlock('--group billing', { 'CN=app': user, orders: name, billing: name });
    }
  }

  start(): void {
    for (const program of ['java', 'python', 'node', 'reloading'] as const) this.launch(program);
    this.timer = setInterval(() => {
      this.sent++;
      for (const { stdin } of this.children.values()) stdin.write(`${this.sent}\n`);
    }, SEND_INTERVAL_MS);
  }

  async restart(...programs: readonly Restarted[]): Promise<void> {
    await using admin = createAdmin(this.site.clientOptions('admin'));
    for (const program of programs) {
      await this.kill(program);
      // Saves the wait for the old members' sessions.
      for (const group of CLIENTS_OF[program]) await admin.removeMembersFromConsumerGroup(group);
      this.launch(program);
    }
    await this.verifyProgress();
  }

  /** Waits until every client has written and read a new record in each partition. */
  async verifyProgress(): Promise<void> {
    const { sent } = this;
    for (const key of TOPICS.flatMap((topic) => PARTITIONS.map((partition) => `${topic} ${partition}`)))
      await this.until(`a new record is read from ${key}`, () => (this.lastRead.get(key) ?? 0) > sent);
  }

  /** Stops sending, and returns the number of acknowledged records once all have arrived. */
  async verifyDelivery(): Promise<number> {
    clearInterval(this.timer);
    const acknowledged = [...this.acknowledged];
    await this.until('the consumers read all records', () =>
      acknowledged.every((each) => this.read.has(each)),
    );
    const orders = acknowledged.flatMap((record) => /^orders (.*)/.exec(record)?.[1] ?? []);
    await this.until('the sink writes all orders', () => {
      const lines = new Set(this.site.read('files/archive').split('\n'));
      return orders.every((order) => lines.has(order));
    });
    await this.until('the streams application counts all orders', async () => {
      const totals = await this.stored('totals');
      assert.deepEqual(
        totals.filter((total) => /=(?!1$)/.test(total)),
        [],
        'orders were counted twice',
      );
      return orders.every((order) => totals.includes(`${order}=1`));
    });
    const stored = new Set(await this.stored('orders'));
    assert.deepEqual(
      orders.filter((order) => !stored.has(order)),
      [],
      'the brokers have lost orders',
    );
    return acknowledged.length;
  }

  async stop(): Promise<void> {
    clearInterval(this.timer);
    await Promise.all([...this.children.keys()].map((program) => this.kill(program)));
  }

  private async stored(topic: string): Promise<string[]> {
    return (
      await this.site.shell(`streamkeeper consume ${topic} -e -X isolation.level=read_committed`)
    ).split('\n');
  }

  private async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    await until(what, () => {
      assert.deepEqual(this.failures, []);
      return holds();
    });
  }

  private launch(program: Program): void {
    const { site } = this;
    const login =
      program === 'python' || program === 'node'
        ? {
            BROKERS: site.addresses('saslPort'),
            SASL_USER: program,
            SASL_PASSWORD: site.read(`${program}.password`).trim(),
          }
        : { BROKERS: site.addresses('kafkaPort'), ...(program === 'java' && { KEY_FILE: 'java.pem' }) };
    const [command, ...args] = this.commands[program];
    const child = spawn(command, args, {
      cwd: site.workstation,
      env: { ...site.env, CA_FILE: 'ca.pem', ...login },
    });
    child.stderr.pipe(createWriteStream(join(site.workstation, `${program}.log`), { flags: 'a' }));
    const fail = (cause: unknown): void => {
      if (!child.killed) this.failures.push(`the ${program} clients have exited: ${cause}`);
    };
    child.on('exit', fail).stdin.on('error', fail);
    createInterface(child.stdout).on('line', (line) => this.note(line));
    this.children.set(program, child);
  }

  private async kill(program: Program): Promise<void> {
    const child = this.children.get(program);
    this.children.delete(program);
    if (child?.kill('SIGKILL')) await once(child, 'close');
  }

  private note(line: string): void {
    const [topic, kind, partition, value] = line.split(' ');
    const record = `${topic} ${partition} ${value}`;
    if (kind === 'acknowledged') this.acknowledged.add(record);
    else if (kind === 'read') {
      this.read.add(record);
      this.lastRead.set(`${topic} ${partition}`, Number(value));
    } else this.failures.push(line);
  }
}
