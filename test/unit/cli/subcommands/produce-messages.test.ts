import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { RESERVE_SETTING } from '../../../../src/base/disk-reserve.ts';
import { AUTO_CREATION_REMEDY } from '../../../../src/cli/common/sending.ts';
import { produce } from '../../../../src/cli/subcommands/produce.ts';
import { ProduceOutcomes } from '../../../../src/cli/subcommands/produce-outcomes.ts';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { TOO_FEW_REPLICAS } from '../../../../src/clients/kafka/cluster/wait-causes.ts';
import { BrokerError, KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { subcommandContext } from '../../../support/subcommand-context.ts';

describe('the refusals that produce receives', () => {
  for (const [code, reason, warning] of [
    ['KAFKA_STORAGE_ERROR', 'disk failed', 'disk failed'],
    ['NOT_LEADER_OR_FOLLOWER', `below ${RESERVE_SETTING}`, `below ${RESERVE_SETTING}`],
    ['NOT_ENOUGH_REPLICAS', 'rejected', TOO_FEW_REPLICAS],
    ['NOT_ENOUGH_REPLICAS_AFTER_APPEND', 'written', TOO_FEW_REPLICAS],
    ['NOT_LEADER_OR_FOLLOWER', 'moved', undefined],
  ] as const)
    it(`cause ${warning ? 'one' : 'no'} warning for ${code} with the reason "${reason}"`, () => {
      const warnings: string[] = [];
      const outcomes = new ProduceOutcomes({ warn: (text) => warnings.push(text) });
      const error = new BrokerError(ErrorCode[code], 'partition orders-0', reason);
      assert.deepEqual([outcomes.retry(error), outcomes.retry(error)], [warning !== undefined, false]);
      assert.deepEqual(warnings, warning ? [`partition orders-0: ${warning} (${code}). Retrying`] : []);
    });

  it('get the remedy for automatic topic creation only if a broker refuses the replication factor', () => {
    const outcomes = new ProduceOutcomes({ warn: assert.fail });
    const causeOf = (code: number) => outcomes.causeOf(new BrokerError(code, 'topic orders'));
    assert.equal(causeOf(ErrorCode.INVALID_REPLICATION_FACTOR), `; ${AUTO_CREATION_REMEDY}`);
    assert.equal(causeOf(ErrorCode.MESSAGE_TOO_LARGE), '');
    assert.equal(outcomes.causeOf(new KafkaError('INVALID_REPLICATION_FACTOR', 'not from a broker')), '');
  });
});

describe('produce with a file', () => {
  const READINGS = '{"value":"a","unit":"C"}\n{"value":"b","unit":"C"}\n';

  async function send(t: TestContext, option: 'import' | 'file', content: string) {
    const workspace = new Workspace('produce');
    t.after(() => workspace.remove());
    const path = join(workspace.path, 'input');
    writeFileSync(path, content);
    const values: string[] = [];
    t.mock.method(Admin.prototype, 'describeTopics', () => ({ settled: async () => new Map() }));
    t.mock.method(Producer.prototype, 'send', async ({ value }: { value: Buffer }) => {
      values.push(String(value));
      return { partition: 0 };
    });
    const env = { ...createNodeEnv({ logLevel: 'silent' }), net: {} as never };
    const input = option === 'import' ? { import: true } : { file: [path] };
    const args = option === 'import' ? ['orders', path] : ['orders'];
    const context = subcommandContext(env, { bootstrapServer: 'broker:1', ...input }, args);
    assert.equal(await produce(context), 0);
    return { values, warnings: context.stderr.filter((line) => line.startsWith('warning')) };
  }

  it('sends it as one value with --file', async (t) => {
    assert.deepEqual(await send(t, 'file', READINGS), { values: [READINGS], warnings: [] });
  });

  it('imports an export without a warning', async (t) => {
    assert.deepEqual(await send(t, 'import', '{"offset":1,"value":"a"}'), { values: ['a'], warnings: [] });
  });
});
