import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  createAdmin,
  createConsumer,
  createProducer,
  createShareConsumer,
} from '../../../src/clients/kafka/index.ts';
import { type Servers, start } from '../../../src/embedded/index.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { type CommandResult, launcher, runInThread, runScript } from '../../support/command.ts';

/** test/compat/scenarios/share-groups-tool.ts compares the output with that of Apache 4.3. */
describe('commands about share groups and groups of the consumer protocol', { timeout: 240_000 }, () => {
  const workspace = new Workspace('new-groups');
  let servers: Servers;

  before(async () => {
    const config = {
      'offsets.topic.num.partitions': '1',
      'share.coordinator.state.topic.num.partitions': '1',
    };
    const storage = { directory: workspace.path };
    servers = await start({
      zookeeper: { port: 0 },
      kafka: { port: 0, config },
      storage,
      logLevel: 'silent',
    });
    const { bootstrapServers } = servers;
    await using admin = createAdmin({ bootstrapServers });
    await admin.createTopics([{ name: 'jobs', partitions: 1 }]);
    await using producer = createProducer({ bootstrapServers });
    await producer.sendMany(['a', 'b', 'c'].map((value) => ({ topic: 'jobs', value })));
  });
  after(async () => {
    await servers?.close();
    workspace.remove();
  });

  /** The printed lines, with single spaces between words. */
  const linesOf = ({ stdout, stderr }: CommandResult) =>
    `${stdout}\n${stderr}`
      .split('\n')
      .map((line) => line.trim().split(/ +/).join(' '))
      .filter((line) => line !== '');
  const tool = async (command: string, line: string) =>
    linesOf(await runInThread(command, ['--bootstrap-server', servers.bootstrapServers, ...line.split(' ')]));
  const verb = async (line: string) =>
    linesOf(await runScript(launcher('streamkeeper'), [...line.split(' '), '-b', servers.bootstrapServers]));
  const dump = async (partition: string, decoder: string) => {
    const folder = join(workspace.path, 'kafka', partition);
    const files = readdirSync(folder).filter((name) => name.endsWith('.log'));
    return (
      await runInThread('kafka-dump-log', [
        '--files',
        files.map((name) => join(folder, name)).join(),
        decoder,
      ])
    ).stdout;
  };

  it('a share group is reset to the start, consumed, reset again and deleted', async () => {
    await tool('kafka-configs', '--alter --group workers --add-config share.auto.offset.reset=earliest');
    assert.deepEqual(await tool('kafka-configs', '--describe --entity-type groups'), [
      'Dynamic configs for group workers are:',
      'share.auto.offset.reset=earliest sensitive=false synonyms=' +
        '{DYNAMIC_GROUP_CONFIG:share.auto.offset.reset=earliest, DEFAULT_CONFIG:share.auto.offset.reset=earliest}',
    ]);
    {
      await using worker = createShareConsumer({
        bootstrapServers: servers.bootstrapServers,
        groupId: 'workers',
      });
      worker.subscribe('jobs');
      for await (const { offset } of worker) if (offset === 2) break;
      await worker.commit();
      const [, member] = await tool('kafka-share-groups', '--describe --group workers --members');
      assert.match(member ?? '', /^workers \S+ \/127\.0\.0\.1 \S+ 1 jobs:0$/);
      const reset = '--reset-offsets --group workers --all-topics --to-earliest --execute';
      assert.deepEqual(await tool('kafka-share-groups', reset), ["Share group 'workers' is not empty."]);
      assert.deepEqual(await verb('group describe workers'), [
        'workers Stable share group coordinator 0',
        'TOPIC PARTITION START END LAG MEMBERS',
        'jobs 0 3 3 0 1',
      ]);
    }
    assert.deepEqual(await verb('group reset workers --to 1'), [
      'jobs-0 begins at offset 1 for workers (previously 3)',
    ]);
    assert.deepEqual(await tool('kafka-share-groups', '--describe --group workers'), [
      'GROUP TOPIC PARTITION START-OFFSET LAG',
      'workers jobs 0 1 2',
    ]);
    assert.match(
      await dump('__share_group_state-0', '--share-group-state-decoder'),
      /"groupId":"workers".*"startOffset":1,/,
    );
    assert.deepEqual(await tool('kafka-share-groups', '--delete-offsets --group workers --topic jobs'), [
      'TOPIC STATUS',
      'jobs Successful',
    ]);
    assert.deepEqual(await tool('kafka-share-groups', '--delete --group workers'), [
      "Deletion of requested share groups ('workers') was successful.",
    ]);
  });

  it('consumer protocol groups are distinguished from share groups, and described and reset like classic groups', async () => {
    await verb('group reset later --share --topic jobs --to earliest');
    {
      await using reader = createConsumer({
        bootstrapServers: servers.bootstrapServers,
        groupId: 'readers',
        groupProtocol: 'consumer',
        autoOffsetReset: 'earliest',
      });
      reader.subscribe('jobs');
      assert.equal((await reader.poll({ timeoutMs: 60_000 })).length, 3);
      await reader.commit();
      const [, row] = await tool('kafka-consumer-groups', '--describe --group readers');
      assert.match(row ?? '', /^readers jobs 0 3 3 0 \S+ \/127\.0\.0\.1 \S+$/);
    }
    assert.deepEqual((await tool('kafka-groups', '--list')).sort(), [
      'GROUP TYPE PROTOCOL',
      'later Share share',
      'readers Consumer consumer',
    ]);
    assert.deepEqual(await tool('kafka-consumer-groups', '--list --type'), [
      'GROUP TYPE',
      'readers Consumer',
    ]);
    const reset = '--reset-offsets --group readers --all-topics --shift-by -1 --execute';
    assert.equal((await tool('kafka-consumer-groups', reset)).at(-1), 'readers jobs 0 2');
    const dumped = await dump('__consumer_offsets-0', '--offsets-decoder');
    assert.match(dumped, /key: \{"type":"5","data":\{"groupId":"readers"/);
    assert.match(dumped, /key: \{"type":"11","data":\{"groupId":"later"/);
    assert.doesNotMatch(dumped, /skipping/);
  });

  it('the console share consumer prints the records, and warns of auto.offset.reset', async () => {
    const consume = (line: string) =>
      tool('kafka-console-share-consumer', `--topic jobs --max-messages 3 ${line}`);
    const printed = ['a', 'b', 'c', 'Processed a total of 3 messages'];
    assert.deepEqual(await consume('--group printers'), printed);
    const lines = await consume('--group others --command-property auto.offset.reset=latest');
    assert.match(
      lines.splice(3, 1).join(),
      /WARN auto\.offset\.reset is ignored.*share\.auto\.offset\.reset/,
    );
    assert.deepEqual(lines, printed);
  });

  it('the share consumer performance test counts the records', async () => {
    const lines = await tool('kafka-share-consumer-perf-test', '--topic jobs --num-records 3 --hide-header');
    assert.deepEqual(
      lines.map((line) => line.split(', ')[5]),
      ['3'],
    );
  });
});
