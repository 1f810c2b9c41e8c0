import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RECHECK_MS } from '../../../../src/cli/doctor/metadata.ts';
import { checkRegistrations, compareWithZooKeeper } from '../../../../src/cli/doctor/zookeeper-view.ts';
import { ClusterMetadata } from '../../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { assertFindings, fakeZooKeeper, kafkaError } from '../../../support/doctor/fakes.ts';

function metadataOf(...ids: number[]) {
  const brokers = new Map(ids.map((id) => [id, { id, host: `broker-${id}`, port: 9092, rack: null }]));
  return new ClusterMetadata('scripted', 1, brokers, new Map(), new Map());
}

describe("doctor's comparison of metadata with ZooKeeper", () => {
  const kraft = { brokerid: 3000, kraftControllerEpoch: 0 };
  const otherController =
    /^warning controller: ZooKeeper has broker \d+ as controller, but the brokers report 1/;
  for (const [rule, registered, controller, expected] of [
    ['reports nothing if they agree', [1, 2], { brokerid: 1 }, []],
    [
      'an unregistered broker is a problem',
      [1],
      { brokerid: 1, kraftControllerEpoch: -1 },
      [/^problem brokers: broker 2 is not registered/],
    ],
    [
      'a broker that the metadata lacks is a warning',
      [1, 2, 3],
      { brokerid: 1 },
      [/^warning .*brokers 1, 2, 3, metadata has 1, 2 /],
    ],
    ['another controller is a warning', [1, 2], { brokerid: 2 }, [otherController]],
    ['a missing controller is a problem', [1, 2], {}, [/^problem controller: .*names no broker/]],
    [
      'an unregistered controller is a problem',
      [1, 2],
      { brokerid: 3 },
      [/^problem controller: .*names broker 3, which/],
    ],
    ['a KRaft controller need not be registered', [1, 2], kraft, [otherController]],
    [
      'an unregistered broker is a warning during a migration to KRaft',
      [1],
      kraft,
      [/^warning .*brokers 1, metadata has 1, 2 /, otherController],
    ],
  ] as const) {
    it(rule, async () =>
      assertFindings(
        await compareWithZooKeeper(fakeZooKeeper(registered, controller), metadataOf(1, 2)),
        expected,
      ),
    );
  }
});

describe("doctor's recheck of broker registrations", () => {
  for (const [rule, first, later, expected] of [
    ['is skipped without a problem', metadataOf(1), undefined, []],
    [
      'keeps only the problems that both checks find',
      metadataOf(1, 2, 3),
      metadataOf(1, 3, 4),
      [/^problem brokers: broker 3 /],
    ],
    [
      'only warns if the broker no longer responds',
      metadataOf(1, 2),
      kafkaError('TIMED_OUT'),
      [/^warning brokers: broker 2 /],
    ],
  ] as const) {
    it(rule, async () => {
      const sim = new Simulation({ seed: 1 });
      const readAgain = async () => {
        assert.ok(later !== undefined && sim.nowMs >= RECHECK_MS);
        return later;
      };
      const client = fakeZooKeeper([1], { brokerid: 1 });
      assertFindings(
        await sim.run(() => checkRegistrations(sim.host('doctor').env.timers, client, first, readAgain)),
        expected,
      );
    });
  }
});
