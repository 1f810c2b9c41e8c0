import assert from 'node:assert/strict';
import { request } from 'node:https';
import { join } from 'node:path';
import { Daemon } from '../../../tools/peers/process.ts';
import type { Site } from './site.ts';

const START_TIMEOUT_MS = 60_000;
const HTTPS = '--tls-cert ../one/host.pem --tls-key ../one/host.pem';

type Name = 'console' | 'registry' | 'connect';

interface Call {
  /** `USER:PASSWORD` */
  readonly auth?: string;
  readonly headers?: Record<string, string>;
  /** Makes the request a POST. */
  readonly body?: object;
}

/** The status of an HTTPS request on a new connection, which verifies the server's certificate. */
export function statusOf(
  site: Site,
  url: string,
  { auth, headers, body }: Call,
): Promise<number | undefined> {
  const options = {
    method: body === undefined ? 'GET' : 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    auth,
    ca: site.read('ca.pem'),
    agent: false,
    signal: AbortSignal.timeout(60_000),
  };
  return new Promise((resolve, reject) => {
    request(url, options, (response) => resolve(response.resume().statusCode))
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

/** The console, the schema registry, and a Connect worker whose sink appends `orders` to `files/archive`. */
export class Services {
  readonly ports: Readonly<Record<Name, number>>;
  private readonly site: Site;
  private readonly daemons = new Map<Name, Daemon>();
  private subjects = 0;

  constructor(site: Site, [console = 0, registry = 0, connect = 0]: readonly number[]) {
    this.site = site;
    this.ports = { console, registry, connect };
  }

  async authorize(): Promise<void> {
    await this.site.runBlock('User:CN=registry');
    await this.site.runBlock('--deny', { 'User:ann': 'User:CN=console' });
  }

  async start(): Promise<void> {
    const { site } = this;
    await site.shell('mkdir files');
    await Promise.all([
      this.restart('console', site.block('streamkeeper console', { 9480: `${this.ports.console}` })),
      this.restartWithReaders([]),
    ]);
    const converter = 'org.apache.kafka.connect.storage.StringConverter';
    const config = {
      'connector.class': 'FileStreamSink',
      topics: 'orders',
      file: join(site.workstation, 'files/archive'),
      'key.converter': converter,
      'value.converter': converter,
    };
    assert.equal(await this.callConnect('admin', { name: 'archive', config }), 201);
  }

  async restartWithReaders(readers: readonly string[]): Promise<void> {
    const { registry, connect } = this.ports;
    const flags = [HTTPS, ...readers.map((name) => `--read-only-user ${name}`)].join(' ');
    this.site.write(
      'connect.users',
      ['admin', ...readers].map((name) => `${name}=made-up-${name}\n`).join(''),
    );
    await Promise.all([
      this.restart(
        'registry',
        `streamkeeper schema-registry --command-config registry.properties --port ${registry} --secure registry ${flags}`,
      ),
      this.restart(
        'connect',
        `streamkeeper connect --command-config connect.properties --port ${connect} --users-file connect.users --allow-path files ${flags}`,
      ),
    ]);
  }

  registryLogin(user: string): string {
    return `${user}:${this.site.read(`registry/users/${user}/password`).trim()}`;
  }

  listSubjects(auth: string): Promise<number | undefined> {
    return statusOf(this.site, `https://127.0.0.1:${this.ports.registry}/subjects`, { auth });
  }

  registerSchema(auth: string): Promise<number | undefined> {
    const url = `https://127.0.0.1:${this.ports.registry}/subjects/subject-${++this.subjects}/versions`;
    return statusOf(this.site, url, { auth, body: { schema: '"string"' } });
  }

  /** Lists the connectors, or creates one. */
  callConnect(user: string, body?: object): Promise<number | undefined> {
    const url = `https://127.0.0.1:${this.ports.connect}/connectors`;
    return statusOf(this.site, url, { auth: `${user}:made-up-${user}`, ...(body && { body }) });
  }

  async verify(): Promise<void> {
    for (const [name, { child }] of this.daemons)
      assert.equal(child.exitCode ?? child.signalCode, null, `${name} has exited`);
    assert.equal(await this.registerSchema(this.registryLogin('admin')), 200);
    assert.equal(await this.callConnect('admin'), 200);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.daemons.values()].map((daemon) => daemon.stop('SIGKILL')));
  }

  private async restart(name: Name, commands: string): Promise<void> {
    await this.daemons.get(name)?.stop();
    const { workstation: cwd, env } = this.site;
    const script = this.site.script(commands.replace(/^streamkeeper /m, 'exec $&'));
    const daemon = new Daemon('bash', ['-ec', script], { cwd, env, logFile: join(cwd, `${name}.log`) });
    this.daemons.set(name, daemon);
    await daemon.shows(/^(?:Console|Ready in)/m, START_TIMEOUT_MS);
  }
}
