import { isDeepStrictEqual } from 'node:util';
import { getOrPut } from '../../../../src/base/collections.ts';
import type { Json } from '../normalise.ts';
import { DescribeCluster } from '../pairs.ts';
import { CASES, type Case, OWN_HOST } from './cases.ts';
import { ADMIN, addAcls, type Edition, logIn, PASSWORD, type Stage, until } from './stage.ts';

/** A broker's responses. */
export interface Matrix {
  /** The distinct responses to each probe. */
  readonly answers: Record<string, Json[]>;
  /** For each case, the index of its response to each probe. */
  readonly cases: Record<string, number[]>;
  readonly story: Record<string, Json>;
}

/** The responses in the scenarios. */
const OTHER_USERS = [ADMIN, 'ann', 'bob'];

const userOf = (each: Case): string => `u${CASES.indexOf(each)}`;

/** Broker settings, except the authorizer class and addresses. The listener is named PLAINTEXT. */
export function matrixSettings({ settings }: Edition): Record<string, string> {
  const users = [...OTHER_USERS, ...CASES.map(userOf)].map((user) => `user_${user}="${PASSWORD}"`);
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  return {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT',
    'inter.broker.listener.name': 'PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.plaintext.plain.sasl.jaas.config': `${module} required username="${ADMIN}" password="${PASSWORD}" ${users.join(' ')};`,
    // KRaft brokers connect to their controller without authentication here.
    'super.users': `User:${ADMIN};User:ANONYMOUS`,
    'log.retention.ms': '-1',
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.num.partitions': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    ...settings,
  };
}

/** Sends every probe as the user of each case. Also returns the API key of each probe. */
export async function askMatrix(stage: Stage, edition: Edition, cases: readonly Case[]) {
  const matrix: Matrix = { answers: {}, cases: {}, story: {} };
  const admin = await logIn(stage, ADMIN);
  const cluster = () => admin.call(DescribeCluster, 0, { includeClusterAuthorizedOperations: false });
  await until(stage, cluster, ({ brokers, controllerId }) => brokers.length === 1 && controllerId === 0);
  const probes = await edition.prepare(stage, admin);
  const acls = cases.flatMap((each) =>
    each.rules.map((rule) => ({
      ...rule,
      principal: `User:${userOf(each)}`,
      host: rule.host === OWN_HOST ? stage.clientHost : rule.host,
    })),
  );
  await addAcls(stage, admin, acls);
  const places = new Map<string, number>();
  for (const each of cases) {
    const client = await logIn(stage, userOf(each));
    const own: number[] = [];
    for (const { name, ask } of probes) {
      const answer = await ask(client, userOf(each));
      const known = matrix.answers[name] ?? [];
      matrix.answers[name] = known;
      own.push(getOrPut(places, name + JSON.stringify(answer), () => known.push(answer) - 1));
    }
    matrix.cases[each.name] = own;
    client.destroy();
  }
  await edition.story(stage, admin, (step, answer) => {
    matrix.story[step] = answer;
  });
  admin.destroy();
  return { matrix, apiKeys: new Map(probes.map(({ name, apiKey }) => [name, apiKey])) };
}

/** The responses in which our broker differs from Apache's, each pair once. */
export function differences(ours: Matrix, apache: Matrix): string[] {
  const found: string[] = [];
  const compare = (what: string, mine: Json | undefined, theirs: Json | undefined) => {
    if (!isDeepStrictEqual(mine, theirs))
      found.push(`${what}:\n  ours   ${JSON.stringify(mine)}\n  Apache ${JSON.stringify(theirs)}`);
  };
  const probes = Object.keys(ours.answers);
  compare('the probes', probes, Object.keys(apache.answers));
  for (const [at, probe] of probes.entries()) {
    const compared = new Set<string>();
    for (const [name, places] of Object.entries(ours.cases)) {
      const [mine = -1, theirs = -1] = [places[at], apache.cases[name]?.[at]];
      if (compared.has(`${mine} ${theirs}`)) continue;
      compared.add(`${mine} ${theirs}`);
      compare(
        `${probe} with ${name}`,
        ours.answers[probe]?.[mine],
        withOurDefault(apache.answers[probe]?.[theirs]),
      );
    }
  }
  for (const step of Object.keys({ ...apache.story, ...ours.story }))
    compare(step, ours.story[step], apache.story[step]);
  return found;
}

/** The default of `share.isolation.level` differs from Apache's on purpose. */
function withOurDefault(answer: Json | undefined): Json | undefined {
  const setting = '"name":"share.isolation.level","value":';
  const text = JSON.stringify(answer ?? null);
  const ours = text.replace(`${setting}"read_uncommitted"`, `${setting}"read_committed"`);
  return ours === text ? answer : JSON.parse(ours);
}
