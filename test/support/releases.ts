/** Opens the data that the scripts in `tools/golden` recorded in `test/golden/releases`. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { type ConsumerOptions, createConsumer } from '../../src/clients/index.ts';
import { type Servers, start } from '../../src/embedded/index.ts';
import { Workspace } from '../../tools/workspace.ts';
import { repositoryPath } from './paths.ts';
import { untar } from './tar.ts';

const RELEASES = repositoryPath('test/golden/releases');

export const ENDINGS = ['clean', 'killed'] as const;

/** The recorded data gets older, so nothing in it may expire. */
const CONFIG = {
  'log.initial.task.delay.ms': '3600000',
  // The cleaner also applies the retention of the window stores' changelogs.
  'log.cleaner.enable': 'false',
  'offsets.retention.minutes': '2147483647',
  'group.min.session.timeout.ms': '1000',
};

export function releasesWith(archive: string): string[] {
  return readdirSync(RELEASES).filter((release) => existsSync(join(RELEASES, release, `${archive}.tar.gz`)));
}

/** A temporary copy of a recorded archive. */
export class Recording<Stored = unknown> {
  /** What the release reported about the data. */
  readonly stored: Stored;
  private readonly workspace = new Workspace('release');

  constructor(release: string, archive: string) {
    const read = (suffix: string): Buffer =>
      gunzipSync(readFileSync(join(RELEASES, release, `${archive}.${suffix}.gz`)));
    for (const [name, bytes] of untar(read('tar'))) {
      mkdirSync(dirname(this.path(name)), { recursive: true });
      writeFileSync(this.path(name), bytes);
    }
    this.stored = JSON.parse(read('json').toString()) as Stored;
  }

  path(name = '.'): string {
    return join(this.workspace.path, name);
  }

  /** Starts today's servers on a data directory of the archive. With `first`, it adds a broker to that cluster. */
  start(directory: string, first?: Servers): Promise<Servers> {
    return start({
      zookeeper: first === undefined ? { port: 0 } : { connect: first.zookeeperConnect },
      kafka: { port: 0, config: { ...CONFIG, ...(first !== undefined && { 'broker.id': '1' }) } },
      storage: { directory: this.path(directory) },
      logLevel: 'error',
    });
  }

  [Symbol.dispose](): void {
    this.workspace.remove();
  }
}

/** The values of all committed records of a partition, each after its key if it has one. */
export async function committedRecords(
  { bootstrapServers, sasl }: Pick<ConsumerOptions, 'bootstrapServers' | 'sasl'>,
  topic: string,
  partition = 0,
  endOffset?: number,
): Promise<string[]> {
  await using consumer = createConsumer({
    bootstrapServers,
    ...(sasl !== undefined && { sasl }),
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_committed',
    fetchMaxWaitMs: 10,
  });
  const place = { topic, partition };
  consumer.assign([place]);
  const [end] = await consumer.endOffsets([place]);
  const lines: string[] = [];
  while ((await consumer.position(place)) < (endOffset ?? end?.offset ?? 0))
    for (const { key, value } of await consumer.poll({ timeoutMs: 20 }))
      lines.push(key === null ? `${value}` : `${key} ${value}`);
  return lines;
}
