import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { TlsIdentity } from '../../../../src/env/tls.ts';
import '../../../../src/security/tls/read-stores.ts';
import { ErrorCode } from '../../../../src/wire/zookeeper/errors.ts';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import type { ZooKeeperServerOptions } from '../../../../src/zookeeper/index.ts';
import { Pki } from '../../../support/security/pki.ts';
import { logIn } from '../../../support/security/zk-logins.ts';
import { RawZkClient } from '../../../support/zookeeper/raw-zk-client.ts';
import { write, ZkEnsemble } from '../../../support/zookeeper/zk-ensemble.ts';
import { create, setData } from '../../../support/zookeeper/zk-simulation.ts';

type Options = Partial<ZooKeeperServerOptions>;

const ROLL_TO_TLS: readonly Options[] = [
  { quorumPortUnification: true },
  { quorumPortUnification: true, sslQuorum: true },
  { sslQuorum: true },
];
const SASL = { quorumEnableSasl: true, quorumLearnerRequireSasl: true, quorumServerRequireSasl: true };
const ROLL_TO_SASL: readonly Options[] = [
  { quorumEnableSasl: true },
  { quorumEnableSasl: true, quorumLearnerRequireSasl: true },
  SASL,
];
const SECURED = { sslQuorum: true, ...SASL };

/** Servers that have certificates and passwords, and use them as configured. */
class Secured extends ZkEnsemble {
  readonly pki = new Pki(this.clientHost.env);

  identity(id: number): TlsIdentity {
    return this.pki.server([`zk${id}`, this.host(id).address]);
  }

  tell(id: number, options: Options): void {
    this.changes.set(id, {
      quorumTls: { identity: this.identity(id), trusted: this.pki.trusted },
      quorumUsers: { peer: 'peer-secret' },
      quorumLogin: { username: 'peer', password: 'peer-secret' },
      ...options,
    });
  }

  async startWith(options: Options, ...ids: number[]): Promise<number> {
    for (const id of ids) this.tell(id, options);
    await this.start(...ids);
    return this.serving();
  }

  async restartWith(options: Options, id: number): Promise<void> {
    this.kill(id);
    this.tell(id, options);
    await this.restart(id);
  }

  get logged(): string {
    return JSON.stringify(this.sim.logLines);
  }
}

/** Creates nodes through any available server until `isOver`. Returns the acknowledged ones. */
async function keepWriting(zk: Secured, isOver: () => boolean): Promise<string[]> {
  const acknowledged: string[] = [];
  let client: RawZkClient | undefined;
  for (let i = 0; !isOver(); i++) {
    try {
      if (client?.isClosed !== false) client = await zk.client((i % 3) + 1);
      await write(client, `/n${i}`);
      acknowledged.push(`/n${i}`);
    } catch (error) {
      // A server that is down, or without a leader.
      if (error instanceof assert.AssertionError) throw error;
    }
    await zk.sim.advance(50);
  }
  return acknowledged;
}

describe('a secured ensemble', () => {
  for (const [what, steps] of [
    ['TLS', ROLL_TO_TLS],
    ['SASL', ROLL_TO_SASL],
  ] as const) {
    it(`is rolled from plain to ${what} under writes, and loses none`, async () => {
      const zk = new Secured();
      await zk.sim.run(async () => {
        await zk.startWith({}, 1, 2, 3);
        let isOver = false;
        const writing = keepWriting(zk, () => isOver);
        for (const step of steps) {
          for (const id of zk.ids) {
            await zk.restartWith(step, id);
            await zk.serving();
            await zk.sim.advance(200);
          }
        }
        isOver = true;
        const acknowledged = await writing;
        await zk.settled();
        assert.ok(acknowledged.length > 20, `only ${acknowledged.length} writes`);
        assert.deepEqual(
          acknowledged.filter((path) => zk.tree(1).get(path) === undefined),
          [],
        );
        zk.assertSameTrees();
        assert.doesNotMatch(zk.logged, /cannot be secured|is refused|refusing a connection/);
        await zk.restartWith({}, 3);
        await zk.sim.advance(2000);
        assert.equal(zk.server(3).mode, undefined);
      });
    });
  }

  const strangers: [string, (zk: Secured) => Options, RegExp][] = [
    [
      'a wrong password',
      () => ({ quorumLogin: { username: 'peer', password: 'x-secret' } }),
      /wrong password for/,
    ],
    [
      'no login',
      () => ({ quorumLearnerRequireSasl: false, quorumServerRequireSasl: false }),
      /did not authenticate/,
    ],
    ['no TLS', () => ({ sslQuorum: false }), /refusing a connection to the election port/],
    [
      'a foreign certificate',
      ({ pki }) => ({ quorumTls: { identity: pki.foreign(), trusted: pki.trusted } }),
      /not signed/,
    ],
    [
      "another server's certificate",
      (zk) => ({ quorumTls: { identity: zk.identity(1), trusted: zk.pki.trusted } }),
      /does not name 10\.0\.0\.3: .*clientHostnameVerification=false.*/,
    ],
  ];
  it('continues without a server that cannot authenticate, and logs why', async () => {
    const zk = new Secured();
    await zk.sim.run(async () => {
      await zk.startWith(SECURED, 1, 2, 3);
      for (const [what, optionsOf, reason] of strangers) {
        zk.sim.logLines.length = 0;
        // A server logs each kind of rejection only a few times per minute.
        await zk.restartWith(SECURED, 1);
        await zk.restartWith({ ...SECURED, ...optionsOf(zk) }, 3);
        await zk.serving(1, 2);
        await zk.sim.advance(1000);
        assert.equal(zk.server(3).mode, undefined, what);
        assert.match(zk.logged, reason, what);
        assert.doesNotMatch(zk.logged, /-secret/);
      }
      await zk.restartWith(SECURED, 3);
      await zk.serving();
    });
  });

  it('does not connect to a server whose certificate names another host, unless verification is off', async () => {
    const zk = new Secured();
    await zk.sim.run(async () => {
      const lenient = { ...SECURED, sslProperties: new Map([['ssl.quorum.hostnameVerification', 'false']]) };
      zk.tell(1, { ...lenient, quorumTls: { identity: zk.pki.wrongHost(), trusted: zk.pki.trusted } });
      zk.tell(2, SECURED);
      await zk.start(1, 2);
      await zk.sim.advance(1000);
      assert.equal(zk.leader, undefined);
      assert.match(zk.logged, /does not name 10\.0\.0\.1 or zk1: .* ssl.quorum.hostnameVerification=false/);
      await zk.restartWith(lenient, 2);
      await zk.serving();
    });
  });

  it('serves with portUnification before it has its stores, and says what is missing', async () => {
    const zk = new Secured();
    await zk.sim.run(async () => {
      zk.tell(1, { quorumPortUnification: true, quorumTls: undefined });
      zk.tell(2, { quorumPortUnification: true, quorumTls: { identity: zk.identity(2) } });
      await zk.start(1, 2);
      await zk.serving(1, 2);
      assert.match(zk.logged, /add ssl.quorum.keyStore.location/);
      assert.match(zk.logged, /any public CA are trusted: add ssl.quorum.trustStore.location/);
    });
  });

  it('accepts learners and votes while unauthenticated connections stall at its ports, and closes those', async () => {
    const zk = new Secured();
    await zk.sim.run(async () => {
      const leader = await zk.startWith(SECURED, 1, 2);
      const open = (port: number) => RawZkClient.open(zk.clientHost.env.net, port, `zk${leader}`);
      const silent = await Promise.all(
        Array.from({ length: 600 }, (_, i) => open(i % 2 === 0 ? 2888 : 3888)),
      );
      await zk.startWith(SECURED, 3);
      assert.equal(silent.filter(({ isClosed }) => !isClosed).length, 510);
      await zk.sim.advance(5100);
      assert.ok(silent.every(({ isClosed }) => isClosed));
    });
  });

  for (const reloads of [undefined, true, false])
    it(`reloads its stores unless sslQuorumReloadCertFiles is false: ${reloads}`, async () => {
      const zk = new Secured();
      await zk.sim.run(async () => {
        await zk.startWith(SECURED, 1, 2);
        const files = new Pki(zk.host(3).env);
        const stores = files.zooKeeperProperties('/conf/quorum', zk.pki.expired(), 'PEM', 'ssl.quorum.');
        const sslProperties = new Map(Object.entries(stores));
        zk.tell(3, {
          ...SECURED,
          quorumTls: { trusted: zk.pki.trusted },
          sslProperties,
          sslQuorumReloadCertFiles: reloads,
        });
        await zk.start(3);
        await zk.sim.advance(1000);
        assert.equal(zk.server(3).mode, undefined);
        files.writeKeyStore('/conf/quorum.key.pem', zk.identity(3));
        await (reloads === false ? zk.sim.advance(10_000) : zk.serving());
        assert.equal(zk.server(3).mode === undefined, reloads === false);
      });
    });

  it('has the leader authorize a write by the identities that its client presented to a follower', async () => {
    const zk = new Secured();
    await zk.sim.run(async () => {
      const leader = await zk.startWith({ ...SECURED, saslUsers: { ann: 'ann-secret' } }, 1, 2, 3);
      const follower = (leader % 3) + 1;
      const [ann, other] = [await zk.client(follower), await zk.client(follower)];
      await logIn(zk.clientHost.env, ann, 'ann', 'ann-secret');
      await ann.call(OpCode.create, create('/own', '', 0, [{ perms: 31, id: { scheme: 'auth', id: '' } }]));
      assert.equal((await other.call(OpCode.setData, setData('/own', 'x'))).header.err, ErrorCode.NOAUTH);
      assert.equal((await ann.call(OpCode.setData, setData('/own', 'x'))).header.err, ErrorCode.OK);
    });
  });
});
