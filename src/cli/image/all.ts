import { Command } from 'commander';
import type { Env } from '../../env/env.ts';
import { nodeConfigSources } from '../../env/node/node-config-sources.ts';
import { translateAll } from '../../image/all.ts';
import { CliError } from '../common/failure.ts';
import { declareStart } from '../subcommands/declare.ts';
import { containerOf, report, resolvedEnvironment } from './container.ts';
import { waitForZooKeeper } from './wait-for-zookeeper.ts';

/** Runs `streamkeeper start` in this process, so that the flags with secrets are on no command line. */
export async function runAll(env: Env, moreFlags: readonly string[]): Promise<number> {
  // The variables' listeners would replace the secured ones.
  if (moreFlags.some((flag) => flag.startsWith('--secure')))
    throw new CliError(
      '--secure does not work with the variables: use `streamkeeper start --secure` as the command',
    );
  const plan = translateAll(await resolvedEnvironment(), containerOf(env), nodeConfigSources);
  report(env, plan);
  const connectString = plan.settings.get('zookeeper.connect');
  if (connectString !== undefined) await waitForZooKeeper(env, connectString, plan.zookeeperTimeoutMs);
  const program = new Command('streamkeeper');
  declareStart(program);
  await program.parseAsync(['start', ...plan.flags, ...moreFlags], { from: 'user' });
  if (process.exitCode) return Number(process.exitCode);
  if (plan.topics.length > 0) await (await import('./initial-topics.ts')).createInitialTopics(env, plan);
  return 0;
}
