import {
  type DelegationTokensOptions,
  kafkaDelegationTokensOptions as specs,
} from '../options/kafka-delegation-tokens.ts';
import { introduction } from '../tool/introductions.ts';
import {
  forbidBeside,
  messageAndTrace,
  parseToolArgs,
  requireOptions,
  runTool,
  usageExit,
} from '../tool/tool.ts';

const PURPOSE = introduction('kafka-delegation-tokens');

/** Rejects missing and conflicting options. Throws ToolExit with the usage. */
function check(options: DelegationTokensOptions): void {
  const actions = (['create', 'renew', 'expire', 'describe'] as const).filter((name) => options.has(name));
  if (actions.length !== 1) {
    throw usageExit(specs, 'Choose one action: --create, --renew, --expire or --describe');
  }
  requireOptions(specs, options, ['bootstrap-server', 'command-config']);
  if (options.has('create')) requireOptions(specs, options, ['max-life-time-period']);
  if (options.has('renew')) requireOptions(specs, options, ['hmac', 'renew-time-period']);
  if (options.has('expire')) requireOptions(specs, options, ['hmac', 'expiry-time-period']);
  forbidBeside(specs, options, 'create', ['hmac', 'renew-time-period', 'expiry-time-period']);
  const owner = 'owner-principal';
  forbidBeside(specs, options, 'renew', [
    'renewer-principal',
    'max-life-time-period',
    'expiry-time-period',
    owner,
  ]);
  forbidBeside(specs, options, 'expire', ['max-life-time-period', 'renew-time-period', owner]);
  forbidBeside(specs, options, 'describe', [
    'renew-time-period',
    'max-life-time-period',
    'hmac',
    'expiry-time-period',
  ]);
}

/** `kafka-delegation-tokens.sh`: creates, renews, expires and describes delegation tokens. */
export const finished = runTool(async (args) => {
  const options: DelegationTokensOptions = parseToolArgs(specs, PURPOSE, args);
  check(options);
  const { runDelegationTokens } = await import('../kafka/delegation-tokens.ts');
  await runDelegationTokens(options);
  return 0;
}, messageAndTrace);
