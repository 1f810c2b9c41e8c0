/** Runs the archive on hosts without Node. It is the first process of its namespaces, so its end stops all servers. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { basename, dirname } from 'node:path';
import { until } from '../../../tools/until.ts';
import { PrivateNetwork } from '../comparison/network/private-network.ts';
import { type Host, Hosts } from './hosts.ts';
import { blocksOf, currentSteps, setUp, WAIT } from './tutorial.ts';

const [archive = '', root = '', ...machineNamespaces] = process.argv.slice(2);
const TOP = basename(archive, '.tgz');

function checkEntries(): void {
  const listing = execFileSync('tar', ['-tvzf', archive], { encoding: 'utf8', maxBuffer: 2 ** 24 });
  const entry = new RegExp(`^(-rw[-x]r-[-x]r-[-x]|drwxr-xr-x) root/root .* ${TOP}/`);
  for (const line of listing.trim().split('\n')) assert.match(line, entry);
  for (const path of ['LICENSES.txt', 'conf/zoo_sample.cfg', 'docs/operations/recovery.md'])
    assert.ok(listing.includes(` ${TOP}/${path}\n`), path);
}

/** Read-only, in a path with a space, and behind symbolic links. */
async function checkOneHost(host: Host): Promise<void> {
  await host.bash(`mkdir "$HOME/my programs" "$HOME/first"
    tar -xzf ${TOP}.tgz -C "$HOME/my programs"
    mount --bind -o ro "$HOME/my programs" "$HOME/my programs"
    ln -s "my programs/${TOP}" "$HOME/kafka"
    ln -s kafka/bin/kafka-topics.sh "$HOME/topics"`);
  const bash = (script: string): Promise<string> =>
    host.bash(`PATH=$HOME/kafka/bin:$PATH; cd "$HOME/kafka"\n${script}`);
  assert.equal(await bash('command -v node npm || true'), '');
  for (const command of ['$HOME/topics', 'sh bin/kafka-topics.sh', 'bash kafka-topics.sh'])
    assert.match(await bash(`${command} --version`), /3\.9\./, command);
  await assert.rejects(
    bash('cp bin/zkServer.sh "$HOME/first"; "$HOME/first/zkServer.sh" start'),
    /Use a symbolic link/,
  );
  const unit = await bash('bin/streamkeeper systemd-unit kafka config/server.properties');
  assert.match(unit, /^Environment=PATH=[^:]*\/kafka\/bin:\/usr\/local\/bin:/m);
  assert.match(unit, /^ExecStart=.*\/kafka\/config\/server.properties$/m);
  await bash(`./node -e "require('pg'); require('pg-logical-replication')"`);

  await bash('cd "$HOME/first"; streamkeeper start --brokers 2 > out 2>&1 &');
  await until(
    'the servers are ready',
    async () => /Ready in/.test(await bash('cat "$HOME/first/out"')),
    WAIT,
  );
  const firstRecord = blocksOf('README.md').find(({ text }) => text.includes('echo hello'));
  assert.ok(firstRecord !== undefined);
  assert.match(await bash(firstRecord.text), /hello\n$/);

  const request = (url: string, options = {}): Promise<string> =>
    bash(`./node -e 'fetch(...JSON.parse(process.argv[1])).then((r) => r.text()).then(console.log)' \\
      '${JSON.stringify([url, options])}'`);
  assert.match(await request('http://127.0.0.1:9480/'), /<title>.*Streamkeeper/);
  const schema = 'syntax = "proto3"; message Order { string id = 1; }';
  const registered = await request('http://127.0.0.1:8081/subjects/orders-value/versions', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schemaType: 'PROTOBUF', schema }),
  });
  assert.equal(JSON.parse(registered).id, 1, registered);
  host.kill();
}

async function checkThreeHosts(first: Host, second: Host, third: Host): Promise<void> {
  const steps = currentSteps('archive');
  assert.equal(steps.length, 4);
  await setUp([first, second, third], steps);
  for (const host of [first, second, third]) {
    assert.match(await host.bash('ls /usr/kafka/logs'), /kafkaServer\.out/);
    assert.equal(await host.bash('ls /var/lib/streamkeeper'), 'kafka-logs\nzookeeper\n');
  }

  await first.bash(`{ ${steps[3]}\n} > "$HOME/console" 2>&1 &`);
  const url = `http://${first.address}:9480/`;
  const printsUrl = async (): Promise<boolean> =>
    (await first.bash('cat "$HOME/console" || true')).includes(url);
  await until('the console prints its address', printsUrl, WAIT);
  const page = await second.bash(
    `/usr/kafka/node -e 'fetch("${url}").then((r) => r.text()).then(console.log)'`,
  );
  assert.match(page, /<title>.*Streamkeeper/);

  const tool = (name: string): string =>
    `/usr/kafka/bin/${name}.sh --bootstrap-server ${second.address}:9092 --topic orders`;
  await second.bash(`${tool('kafka-topics')} --create --replica-assignment 1:2:3
    echo before | ${tool('kafka-console-producer')}`);
  first.kill();
  const hasNewLeader = async (): Promise<boolean> =>
    /Leader: [23]/.test(await third.bash(`${tool('kafka-topics')} --describe || true`));
  await until('another broker leads the partition', hasNewLeader, WAIT);
  await third.bash(`echo after | ${tool('kafka-console-producer')}`);
  const consume = `${tool('kafka-console-consumer')} --partition 0 --from-beginning --max-messages 2`;
  assert.equal(await third.bash(consume), 'before\nafter\n');

  const lists = async (host: Host, server: RegExp): Promise<boolean> =>
    server.test(await host.bash('/usr/kafka/bin/streamkeeper ps'));
  for (const host of [second, third]) await host.bash('/usr/kafka/bin/kafka-server-stop.sh');
  for (const host of [second, third])
    await until('the broker has exited', async () => !(await lists(host, / kafka /)), WAIT);
  for (const host of [second, third]) {
    assert.match(await host.bash('/usr/kafka/bin/zkServer.sh stop'), /STOPPED/);
    assert.equal(await lists(host, / zookeeper /), false);
  }
}

/** A reader who only adds the hosts and the ids to the samples. A broker advertises its host's name, as Apache's does. */
async function checkSamples(members: readonly Host[]): Promise<void> {
  const servers = members.map(({ address }, at) => `server.${at + 1}=${address}:2888:3888`).join('\n');
  const connect = members.map(({ address }) => `${address}:2181`).join();
  const names = members.map(({ address }, at) => `${address} node${at + 1}`).join('\n');
  for (const [at, host] of members.entries())
    await host.bash(`echo node${at + 1} > /proc/sys/kernel/hostname
      echo '127.0.0.1 localhost\n${names}' > ~/hosts
      mount --bind ~/hosts /etc/hosts
      mkdir -p ~/kafka ~/streamkeeper-data/zookeeper ~/streamkeeper-data/kafka-logs
      tar -xzf ${TOP}.tgz -C ~/kafka --strip-components=1
      cd ~/kafka
      cp conf/zoo_sample.cfg conf/zoo.cfg
      echo '${servers}' >> conf/zoo.cfg
      echo ${at + 1} > ~/streamkeeper-data/zookeeper/myid
      sed -i 's/^broker.id=.*/broker.id=${at + 1}/; s/localhost:2181/${connect}/' config/server.properties
      bin/zkServer.sh start`);
  for (const host of members)
    await host.bash('cd ~/kafka; bin/kafka-server-start.sh -daemon config/server.properties');
  const [first, second] = members;
  assert.ok(first !== undefined && second !== undefined);
  const tool = (name: string): string =>
    `~/kafka/bin/${name}.sh --bootstrap-server ${second.address}:9092 --topic orders`;
  const consumed = await first.bash(`${tool('kafka-topics')} --create --replica-assignment 3:1:2
    echo hello | ${tool('kafka-console-producer')}
    ${tool('kafka-console-consumer')} --partition 0 --from-beginning --max-messages 1 --timeout-ms 60000`);
  assert.match(consumed, /hello\n$/);
  for (const host of members) host.kill();
}

const hosts = new Hosts(new PrivateNetwork(machineNamespaces, false), root, dirname(archive));
checkEntries();
await checkOneHost(await hosts.add(4));
await checkThreeHosts(await hosts.add(1), await hosts.add(2), await hosts.add(3));
await checkSamples([await hosts.add(5), await hosts.add(6), await hosts.add(7)]);
process.exit(0);
