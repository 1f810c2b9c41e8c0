/**
 * The start of the broker's image with a one-node KRaft configuration, beside the steps of Apache's image. It
 * needs root.
 *
 * - Streamkeeper runs the command of the unpacked image under chroot. Its time includes creating the namespaces
 *   and mounts.
 * - Apache runs from its jars, without the shell scripts: one JVM formats the directory, and another serves.
 *   Each has a class data archive from an earlier start.
 */
import { chmodSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { TARGETS } from '../../tools/image/targets.ts';
import { buildRootfs, Network } from '../../tools/peers/container.ts';
import { Daemon, run } from '../../tools/peers/process.ts';
import { versions } from '../../tools/peers/toolbox.ts';
import { Bed } from './bed.ts';
import { newDirectory } from './brokers.ts';
import { OURS, settle } from './makes.ts';
import { compared, type Section } from './section.ts';
import type { Job, Load, Side } from './turns.ts';
import { residentMegabytes } from './usage.ts';

const APACHE = `Apache ${versions.newKafka}`;
const READY = /Kafka Server started/;
const START_LIMIT_MS = 180_000;
const CLUSTER_ID = 'c3RyZWFta2VlcGVyLWJlbg';
const [DATA_DIRECTORY] = TARGETS.broker.volumes;

const SETTINGS = {
  'node.id': '1',
  'process.roles': 'broker,controller',
  listeners: 'PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093',
  'advertised.listeners': 'PLAINTEXT://127.0.0.1:9092',
  'controller.listener.names': 'CONTROLLER',
  'controller.quorum.voters': '1@127.0.0.1:9093',
  'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
  'offsets.topic.replication.factor': '1',
};

interface Started {
  readonly daemon: Daemon;
  readonly pid: number;
  stop(): Promise<unknown>;
}

interface Image extends Side {
  /** Starts a broker on an empty data directory, and does not wait until it is ready. */
  start(network: Network, directory: string): Promise<Started>;
}

async function ourImage({ toolbox, workspace }: Job): Promise<Image> {
  // The report names this process's version of Node.
  const rootfs = await buildRootfs(toolbox, workspace, process.execPath);
  const variables = Object.entries({ 'log.dirs': DATA_DIRECTORY, ...SETTINGS }).map(([key, value]) => [
    `KAFKA_${key.toUpperCase().replaceAll('.', '_')}`,
    value,
  ]);
  const env = { CLUSTER_ID, ...Object.fromEntries(variables) };
  let starts = 0;
  return {
    name: OURS,
    async start(network, directory) {
      chmodSync(directory, 0o777);
      const volumes = { [DATA_DIRECTORY]: directory };
      const container = network.create({ rootfs, hostname: `broker-${++starts}`, env, volumes });
      const daemon = await container.start(TARGETS.broker.command);
      return { daemon, pid: container.pid, stop: () => container.stop('SIGKILL') };
    },
  };
}

/**
 * Like `apache/kafka`: Java 21, one JVM that formats and one that serves, the heaps of Apache's scripts, and a class
 * data archive for each JVM. The first start writes the archives, as the build of that image does.
 */
async function apacheImage({ toolbox, workspace }: Job): Promise<Image> {
  const [java, classPath] = [await toolbox.java21(), await toolbox.newKafkaServer()];
  const logging = `-Dlog4j.configuration=file:${join(toolbox.sources, 'java/server-log4j.properties')}`;
  let starts = 0;
  return {
    name: APACHE,
    async start(network, directory) {
      const isFirst = ++starts === 1;
      const jvm = (archive: string, ...args: string[]): string[] => [
        ...network.entry,
        java,
        `-XX:${isFirst ? 'ArchiveClassesAtExit' : 'SharedArchiveFile'}=${join(workspace.path, archive)}`,
        ...[logging, '-cp', classPath, ...args],
      ];
      const lines = Object.entries({ 'log.dirs': directory, ...SETTINGS }).map((pair) => pair.join('='));
      const file = workspace.file('apache-image.properties', lines.join('\n'));
      const format = ['kafka.tools.StorageTool', 'format', '--cluster-id', CLUSTER_ID, '--config', file];
      await run('nsenter', jvm('storage.jsa', '-Xmx256M', ...format));
      const daemon = new Daemon('nsenter', jvm('kafka.jsa', '-Xmx1G', '-Xms1G', 'kafka.Kafka', file), {
        logFile: join(workspace.path, 'apache-image.log'),
      });
      const stop = (): Promise<void> => daemon.stop(isFirst ? 'SIGTERM' : 'SIGKILL', START_LIMIT_MS);
      return { daemon, pid: daemon.pid, stop };
    },
  };
}

function measureStart(image: Image, job: Job): Promise<number[]> {
  return Network.run(job.workspace, async (network) => {
    const directory = newDirectory(job);
    const fromMs = performance.now();
    const { daemon, pid, stop } = await image.start(network, directory);
    try {
      await daemon.shows(READY, START_LIMIT_MS);
      const tookMs = performance.now() - fromMs;
      await settle();
      return [tookMs, residentMegabytes({ pids: [pid] })];
    } finally {
      await stop();
      rmSync(directory, { recursive: true });
    }
  });
}

const starts: Load<Image> = {
  figures: [
    { name: 'image, time to ready', unit: 'ms' },
    { name: 'image, idle memory', unit: 'MiB' },
  ],
  plan: { warmUps: 1, turns: 7 },
  prepare: async (side, job) => ({ turn: () => measureStart(side, job) }),
};

const images = new Bed<Image>(async (job) => [await apacheImage(job), await ourImage(job)]);

export const image: Section = compared({
  marker: 'image',
  // With `peers`, the caption would name the Java on PATH.
  columns: { sides: [APACHE, OURS], ratios: [[OURS, APACHE]] },
  steps: images.steps(starts),
  install: (toolbox) => Promise.all([toolbox.java21(), toolbox.newKafkaServer()]),
});
