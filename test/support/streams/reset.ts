import assert from 'node:assert/strict';
import { resetGroup } from '../../../src/cli/subcommands/group-reset.ts';
import { resetApplication } from '../../../src/cli/subcommands/streams.ts';
import type { Env } from '../../../src/env/env.ts';
import { subcommandContext } from '../subcommand-context.ts';
import { CONNECTION, type OneBroker } from './one-broker.ts';

const bootstrapServer = CONNECTION.bootstrapServers;

/** Runs `streamkeeper streams reset app`. */
export async function runStreamsReset({ cluster, env }: OneBroker, flags = {}): Promise<void> {
  assert.equal(await resetApplication(subcommandContext(env, { bootstrapServer, ...flags }, ['app'])), 0);
  await cluster.sim.advance(300);
}

/** Runs `streamkeeper group reset`. */
export async function runGroupReset(
  env: Env,
  groupId: string,
  flags: { to: string; topic?: string[] },
): Promise<void> {
  assert.equal(await resetGroup(subcommandContext(env, { bootstrapServer, ...flags }, [groupId])), 0);
}
