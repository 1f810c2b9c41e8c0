import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkConnectReaders } from '../../../src/cli/doctor/connect-readers.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { planOf, topicDenials } from '../../../src/embedded/security/plan.ts';
import { WITH_ACLS } from '../../support/doctor/cluster.ts';
import { examine, run } from '../../support/doctor/run.ts';

const TOPIC = 'connect-configs';
const read = (user: string, rest = {}) =>
  ({
    principal: `User:${user}`,
    host: '*',
    resourceType: 'TOPIC',
    resourceName: '*',
    patternType: 'LITERAL',
    operation: 'READ',
    permissionType: 'ALLOW',
    ...rest,
  }) as const;

describe("doctor's check of Connect's config topic", () => {
  it('names only those who read it through a wildcard, if it may list ACLs', () =>
    run({ brokers: 1, settings: WITH_ACLS }, async (cluster) => {
      for (const topic of [TOPIC, 'connect-status', 'app-configs']) await cluster.createTopic(topic, [[1]]);
      const warnings = async () => {
        await cluster.sim.advance(100);
        return (await examine(cluster)).filter(({ check }) => check === 'security');
      };
      const admin = cluster.admin();
      const { acls } = planOf({});
      await admin.createAcls([
        ...acls,
        ...topicDenials(acls, TOPIC, true),
        read('ANONYMOUS', { operation: 'ALL' }),
        read('ANONYMOUS', { resourceName: TOPIC }),
        read('writer', { operation: 'WRITE' }),
        read('denied', { permissionType: 'DENY' }),
        read('restricted', { resourceName: 'orders' }),
      ]);
      assert.deepEqual(await warnings(), []);

      await admin.createAcls([
        read('ann'),
        read('ann', { permissionType: 'DENY', host: '10.9.9.9' }),
        read('*', { operation: 'ALL' }),
      ]);
      const lines = (await warnings()).map(
        ({ verdict, message, remedy }) => `${verdict} ${message}: ${remedy}`,
      );
      assert.match(
        lines.sort().join('\n'),
        /^warning User:\* .*: replace that ACL.*\nwarning User:ann .*--deny .*connect-configs$/,
      );

      await cluster.hide('CLUSTER', 'kafka-cluster');
      assert.deepEqual(
        await checkConnectReaders(new Admin(cluster.sim.host('doctor').env, cluster.client)),
        [],
      );
    }));

  it('reports nothing without an authorizer', () =>
    run({ brokers: 1 }, async (cluster) => {
      await cluster.createTopic(TOPIC, [[1]]);
      assert.deepEqual(await checkConnectReaders(cluster.admin()), []);
    }));
});
