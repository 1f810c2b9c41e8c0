import assert from 'node:assert/strict';
import { copyFileSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { run } from '../../../tools/peers/process.ts';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { readManual } from '../../support/docs/manual.ts';
import { readBlocks } from '../../support/docs/page.ts';
import { writeShownFile } from '../../support/docs/snippets.ts';
import { createProject, pack } from '../packed-package.ts';
import type { Context, Scenario } from '../scenario.ts';

const NEST_PAGE = 'docs/testing/nestjs.md';
const NEST_DEPENDENCIES = {
  '@kafkajs/confluent-schema-registry': '4.1.0',
  '@nestjs/common': '11.2.14',
  '@nestjs/core': '11.2.14',
  '@nestjs/microservices': '11.2.12',
  '@nestjs/testing': '^11.2.0',
  '@types/jest': '^30.0.0',
  jest: '30.5.2',
  kafkajs: '2.2.4',
  'reflect-metadata': '0.2.2',
  rxjs: '7.8.2',
  'ts-jest': '29.4.15',
  typescript: '5.9.3',
};
/** Pairs of `module` and `moduleResolution`. */
const RESOLUTIONS = [
  ['commonjs', 'node10'],
  ['node16', 'node16'],
  ['nodenext', 'nodenext'],
  ['esnext', 'bundler'],
] as const;
const LIMIT_MS = 600_000;
/** The test kit cleans the cluster under the first consumer, and restarts it under the second. */
const NEST_RUNS = [
  { seed: 1, fromBeginning: false },
  { seed: 2, fromBeginning: true },
];

/** Runs `action` with the tarball that `npm pack` creates. */
async function withTarball(
  toolbox: Toolbox,
  action: (workspace: Workspace, tarball: string) => Promise<string>,
): Promise<string> {
  const workspace = new Workspace('installation');
  try {
    return await action(workspace, await pack(toolbox, workspace, { withDeclarations: true }));
  } finally {
    workspace.remove();
  }
}

/** Installs a project with the files of the manual's NestJS page. */
async function installNestProject(workspace: Workspace, tarball: string): Promise<string> {
  const cwd = createProject(workspace, 'shop', { ...NEST_DEPENDENCIES, streamkeeper: `file:${tarball}` });
  await run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline'], { cwd, timeoutMs: LIMIT_MS });
  for (const block of readBlocks(NEST_PAGE, readManual(NEST_PAGE))) writeShownFile(cwd, block);
  return cwd;
}

async function testNestStartedOnce(
  { toolbox, say }: Context,
  workspace: Workspace,
  tarball: string,
): Promise<string> {
  const cwd = await installNestProject(workspace, tarball);
  copyFileSync(join(toolbox.sources, 'node/nestjs-once.spec.ts.txt'), join(cwd, 'src/once.spec.ts'));
  const clients = { kafkajs: {}, facade: { '^kafkajs$': 'streamkeeper/kafkajs' } };
  for (const [client, mapper] of Object.entries(clients)) {
    for (const { seed, fromBeginning } of NEST_RUNS) {
      const args = [
        'node_modules/jest/bin/jest.js',
        'once.spec',
        '--runInBand',
        '--randomize',
        `--seed=${seed}`,
      ];
      args.push('--cacheDirectory', workspace.dir('cache'), '--moduleNameMapper', JSON.stringify(mapper));
      const env = {
        NO_COLOR: '1',
        KAFKA_CLIENT: client,
        FROM_BEGINNING: String(fromBeginning),
        KAFKAJS_NO_PARTITIONER_WARNING: '1',
      };
      const { stderr } = await run(process.execPath, args, { cwd, env, timeoutMs: LIMIT_MS });
      assert.match(stderr, /Tests:\s+20 passed, 20 total/);
      assert.doesNotMatch(stderr, /Jest did not exit|Warning:/);
      say(`${client}, seed ${seed}: ${/Time:\s+([\d.]+ s)/.exec(stderr)?.[1]}`);
    }
  }
  return `20 tests in ${NEST_RUNS.length} orders, with kafkajs and with the facade`;
}

async function testNestProject(
  { toolbox, say }: Context,
  workspace: Workspace,
  tarball: string,
): Promise<string> {
  const cwd = await installNestProject(workspace, tarball);
  copyFileSync(join(toolbox.sources, 'node/jest-sandbox.spec.ts.txt'), join(cwd, 'src/sandbox.spec.ts'));
  for (const node of await toolbox.supportedNodes()) {
    say(`Jest on Node ${(await run(node, ['--version'])).stdout.trim()}`);
    const args = [
      'node_modules/jest/bin/jest.js',
      '--runInBand',
      '--bail',
      '--cacheDirectory',
      workspace.dir('cache'),
    ];
    const { stderr } = await run(node, args, { cwd, env: { NO_COLOR: '1' }, timeoutMs: LIMIT_MS });
    assert.match(stderr, /Tests:\s+8 passed, 8 total/);
    assert.doesNotMatch(stderr, /Jest did not exit/);
  }
  const { exports } = JSON.parse(readFileSync(join(toolbox.root, 'package.json'), 'utf8')) as {
    exports: object;
  };
  const program = Object.keys(exports)
    .filter((entry) => entry !== './package.json')
    .map((entry, index) => `export * as entry${index} from '${entry.replace('.', 'streamkeeper')}';\n`);
  const files = ['entries.ts', 'entries-esm.mts'].map((name) =>
    workspace.file(`shop/${name}`, program.join('')),
  );
  for (const [module, resolution] of RESOLUTIONS) {
    say(`types with ${resolution}`);
    const flags = `--noEmit --strict --target es2022 --types node --module ${module} --moduleResolution ${resolution}`;
    await run(process.execPath, ['node_modules/typescript/bin/tsc', ...flags.split(' '), ...files], { cwd });
  }
  return '8 tests on 3 versions of Node, types in 4 modes';
}

/** The package that provides each package manager, its script, and the arguments to install. */
const MANAGERS = [
  ['npm', '11.19.1', 'bin/npm-cli.js', ['install', '--no-audit', '--no-fund', '--prefer-offline']],
  ['pnpm', '10.34.10', 'bin/pnpm.cjs', ['install']],
  ['yarn', '1.22.22', 'bin/yarn.js', ['install', '--non-interactive']],
] as const;
const PROBE = `require('streamkeeper/testkit').startCluster({ topics: { a: 1 } }).then(async (cluster) => {
  await cluster.producer({ compression: 'zstd' }).send({ topic: 'a', value: 'b' });
  await cluster.topic('a').shouldHave(['b']);
  await cluster.close();
})`;

async function installWithEach(
  { toolbox, say }: Context,
  workspace: Workspace,
  tarball: string,
): Promise<string> {
  const { node } = await toolbox.node();
  const registry = (await run('npm', ['config', 'get', 'registry'])).stdout.trim();
  // Yarn 1 prints deprecation warnings about its own code on Node 24.
  const env = {
    PATH: dirname(node) + delimiter + process.env.PATH,
    YARN_REGISTRY: registry,
    NODE_NO_WARNINGS: '1',
  };
  for (const [name, version, script, args] of MANAGERS) {
    say(name);
    const manager = join(await toolbox.packages({ [name]: version }), 'node_modules', name, script);
    const cwd = createProject(workspace, `with-${name}`, { streamkeeper: `file:${tarball}` });
    const { stdout, stderr } = await run(node, [manager, ...args], { cwd, env, timeoutMs: LIMIT_MS });
    // npm also warns about the machine's own configuration.
    assert.doesNotMatch(stdout + stderr, /warn(?! Unknown \w+ config)|ignored build/i);
    await run(node, ['--eval', PROBE], { cwd });
    await run(join(cwd, 'node_modules/.bin/streamkeeper'), ['--version'], { cwd, env });
  }
  return 'no warnings';
}

/** The package as users get it: packed, and installed by a package manager into a new project. */
export const installationScenarios: readonly Scenario[] = [
  {
    name: 'installation: CommonJS NestJS project',
    shows: `${NEST_PAGE} with ts-jest on Node 20, 22 and 24; servers on disk under Jest; types`,
    fullOnly: true,
    plan: { minutes: 3 },
    run: (context) => withTarball(context.toolbox, (...given) => testNestProject(context, ...given)),
  },
  {
    name: 'test kit, NestJS application started once',
    shows: '20 Jest tests with Avro in random order share one application, with kafkajs and with the facade',
    fullOnly: true,
    run: (context) => withTarball(context.toolbox, (...given) => testNestStartedOnce(context, ...given)),
  },
  {
    name: 'installation: package managers',
    shows: 'npm, pnpm and Yarn install the tarball without a warning',
    fullOnly: true,
    run: (context) => withTarball(context.toolbox, (...given) => installWithEach(context, ...given)),
  },
];
