import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import { buildRelease, LAST_RELEASE } from '../../../../tools/peers/earlier-release.ts';
import { Ensemble, type Kind } from '../../../../tools/peers/ensemble.ts';
import { RegisterClients } from '../../register-clients.ts';
import type { Context, Scenario } from '../../scenario.ts';
import { noMismatches } from './zookeeper-ensemble.ts';

/** The program that a server runs. */
interface Build {
  readonly name: string;
  readonly kind: Kind;
  /** A built checkout. Default: this one. */
  readonly checkout?: string;
}

const APACHE: Build = { name: 'Apache', kind: 'apache' };
const OURS: Build = { name: 'ours', kind: 'ours' };

/** Replaces the servers one by one, the leader last, each on its own data directory, ports and id. */
async function replaceAll(
  context: Context,
  parts: { ensemble: Ensemble; clients: RegisterClients; build: Build; signal: NodeJS.Signals },
): Promise<void> {
  const { ensemble, clients, build, signal } = parts;
  const left = new Set(ensemble.members);
  while (left.size > 0) {
    clients.beginRound();
    const leader = await ensemble.serving();
    await noMismatches(ensemble);
    const next = [...left].find((member) => member !== leader) ?? leader;
    left.delete(next);
    const before = clients.operations;
    await delay(context.quick ? 300 : 2000);
    assert.ok(clients.operations > before, 'the clients get no responses');
    await ensemble.kill(next, signal);
    // So that there is something to catch up with.
    await delay(context.quick ? 300 : 1500);
    next.kind = build.kind;
    next.checkout = build.checkout;
    await ensemble.boot(next);
    if (build.kind === 'ours') assert.ok(next.daemon?.runsFrom(build.checkout ?? context.toolbox.root));
    await ensemble.serving();
    const was = next === leader ? 'the leader' : 'a follower';
    context.say(`server ${next.id}, ${was}, is ${build.name} now; ${clients.operations} operations so far`);
  }
}

async function replaceAndReturn(context: Context, first: Build, second: Build): Promise<string> {
  const ensemble = await Ensemble.start(context, [first.kind, first.kind, first.kind]);
  const clients = new RegisterClients(ensemble, new SimRandom(Date.now() % 1_000_000));
  try {
    await clients.start();
    const rounds = context.quick ? 1 : 3;
    for (let round = 0; round < rounds; round++) {
      // With a clean shutdown as operators do it, and once with a crash.
      const signal = round === 1 ? 'SIGKILL' : 'SIGTERM';
      for (const build of [second, first]) await replaceAll(context, { ensemble, clients, build, signal });
    }
    const seen = await clients.finish();
    await noMismatches(ensemble);
    const nodes = await ensemble.assertSame();
    return `3 ${first.name} to 3 ${second.name} and back, ${rounds} times; ${seen}; ${nodes} nodes the same`;
  } finally {
    await clients.close();
    await ensemble.stop();
  }
}

export const zookeeperRollingScenarios: readonly Scenario[] = [
  {
    name: 'ZooKeeper ensemble, rolling replacement',
    shows: '3 Apache are replaced by 3 ours and back, under load: linearizable, no session lost, same trees',
    fullOnly: true,
    plan: { minutes: 3 },
    run: (context) => replaceAndReturn(context, APACHE, OURS),
  },
  {
    name: `ZooKeeper ensemble, rolling downgrade to release ${LAST_RELEASE}`,
    shows: '3 servers go back and are upgraded again, under load: linearizable, no session lost, same trees',
    fullOnly: true,
    plan: { minutes: 2 },
    async run(context) {
      const checkout = await buildRelease(context.toolbox, LAST_RELEASE);
      return replaceAndReturn(context, OURS, { name: `release ${LAST_RELEASE}`, kind: 'ours', checkout });
    },
  },
];
