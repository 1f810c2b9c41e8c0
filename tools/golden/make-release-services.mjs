// Writes what the schema registry, Connect, streams and `migrate` of a release store, from release 3 on.
//
//   node tools/golden/make-release-services.mjs CHECKOUT DIR [ARCHIVE...]
//
// CHECKOUT has that release, built, and PostgreSQL is installed. DIR gets `services-clean`, `services-killed` and
// `migration`, and from release 5 on `key-encodings` and `replica`, each as `.tar.gz` with the files and `.json.gz`
// with the expected contents. If archives are named, it gets only those.
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { fillConnect } from './release-data/connect.mjs';
import { fillKeyEncodings } from './release-data/key-encodings.mjs';
import { fillMigrations } from './release-data/migration.mjs';
import { fillRegistry } from './release-data/registry.mjs';
import { fillReplica } from './release-data/replica.mjs';
import { fillStreams } from './release-data/streams.mjs';

const CONFIG = {
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'log.index.size.max.bytes': '4096',
  // The records of the streams application are older than their retention.
  'log.initial.task.delay.ms': '3600000',
  'log.cleaner.enable': 'false',
  // Keep the waits for the sessions of killed processes short.
  'zookeeper.session.timeout.ms': '3000',
  'group.min.session.timeout.ms': '1000',
};
const ZOOKEEPER = { port: 0, config: { preAllocSize: '64' } };
/** A journal has absolute paths. */
const MIGRATION_ROOT = '/tmp/streamkeeper-migration';

const checkout = resolve(process.argv[2]);
const [target, ...names] = process.argv.slice(3);
const load = (path) => import(pathToFileURL(join(checkout, path)).href);
const entry = (name) => load(`dist/bundle/${name}.js`);

async function cluster(directory) {
  const { start } = await entry('embedded');
  return start({ zookeeper: ZOOKEEPER, kafka: { port: 0, config: CONFIG }, storage: { directory } });
}

async function withPostgres(fill) {
  const { Postgres } = await load('dist/tools/peers/postgres.js');
  const postgres = await Postgres.create();
  return fill(postgres).finally(() => postgres.remove());
}

async function withServers(fill) {
  const servers = await cluster('data');
  return fill(servers).finally(() => servers.close());
}

async function fillServices(ending) {
  mkdirSync('files');
  const servers = await cluster('data');
  const east = await cluster('east');
  const registry = await fillRegistry(entry, servers);
  const { connect, stored } = await withPostgres((postgres) => fillConnect(entry, servers, east, postgres));
  const application = await fillStreams(entry, servers);
  if (ending === 'clean') {
    await application.stop();
    await connect.close();
    await servers.close();
  }
  await east.close();
  return { registry, connect: stored };
}

const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));

/** Each fills the working directory of its own process, which is then killed, and returns the expected contents. */
const PARTS = {
  'services-clean': () => fillServices('clean'),
  'services-killed': () => fillServices('killed'),
  ...(!/^0\.[1-4]\./.test(version) && {
    'key-encodings': () => withServers((servers) => fillKeyEncodings(entry, servers)),
    replica: () =>
      withServers((servers) =>
        withPostgres((postgres) => fillReplica(entry, servers, postgres, version !== '0.5.0')),
      ),
  }),
};

function archive(name, directory, stored) {
  writeFileSync(join(target, `${name}.json.gz`), gzipSync(JSON.stringify(stored)));
  execFileSync('tar', ['--format=ustar', '--sort=name', '-czf', resolve(target, `${name}.tar.gz`), '.'], {
    cwd: directory,
  });
  rmSync(directory, { recursive: true });
}

async function makePart(name) {
  const cwd = mkdtempSync(join(tmpdir(), 'release-data-'));
  const child = fork(fileURLToPath(import.meta.url), [checkout, target, name], { cwd });
  let stored;
  child.on('message', (message) => {
    stored = message;
  });
  const [code] = await once(child, 'close');
  if (stored === undefined) throw new Error(`the servers ended with ${code}`);
  archive(name, cwd, stored);
}

async function makeMigrations() {
  mkdirSync(MIGRATION_ROOT);
  await fillMigrations(
    entry,
    join(checkout, 'dist/bundle/streamkeeper.js'),
    MIGRATION_ROOT,
    CONFIG,
    ZOOKEEPER,
  );
  archive('migration', MIGRATION_ROOT, { root: MIGRATION_ROOT });
}

if (process.send === undefined) {
  const known = [...Object.keys(PARTS), 'migration'];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`unknown archive ${unknown}: choose from ${known.join(', ')}`);
  mkdirSync(target, { recursive: true });
  for (const name of names.length > 0 ? names : known)
    await (name === 'migration' ? makeMigrations() : makePart(name));
} else {
  process.send(await PARTS[names[0]](), () => process.kill(process.pid, 'SIGKILL'));
}
