import { parseAdminConfig } from '../../clients/kafka/node-config.ts';
import type { Observation } from '../../migration/verify/fingerprint.ts';
import {
  compareWithFingerprint,
  recordFingerprint,
  type Verification,
} from '../../migration/verify/verify.ts';
import { kafkaOpts } from '../tool/client-settings.ts';
import {
  type ConnectionFlags,
  clientEnv,
  clientProperties,
  connectionWarnings,
  printConfigNotes,
} from './connection.ts';
import type { Output } from './output.ts';
import { LoggedProgress } from './progress.ts';
import { EXIT, type SubcommandContext, UsageError } from './subcommand.ts';

interface VerifyFlags extends ConnectionFlags {
  readonly record?: string;
  readonly against?: string;
}

/** The lines of each kind in the text output. `--json` has them all. */
const MAX_LINES = 100;

const LABELS = [
  ['expected', 'note', 'dim'],
  ['unverified', 'UNVERIFIED', 'yellow'],
  ['difference', 'DIFFERENT', 'red'],
] as const;

/** The `migrate verify` subcommand. Succeeds only if everything was read and nothing differs. */
export async function verifyMigration(context: SubcommandContext<VerifyFlags>): Promise<number> {
  const { env, flags, output } = context;
  const path = flags.record ?? flags.against;
  if (path === undefined)
    throw new UsageError('specify --record FILE before the migration, or --against FILE after it');
  const { options, notes } = parseAdminConfig(clientProperties(env, flags), kafkaOpts());
  printConfigNotes(output, notes);
  const settings = {
    ...options,
    ...connectionWarnings(output, flags),
    ...(flags.timeout === undefined ? {} : { apiTimeoutMs: flags.timeout }),
  };
  let progress: LoggedProgress | undefined;
  const run = flags.record === undefined ? compareWithFingerprint : recordFingerprint;
  const result = await run(clientEnv(context), settings, path, (done, total) => {
    progress ??= new LoggedProgress(output, env.clock, 'offsets', total);
    progress.update(done);
  }).finally(() => progress?.end());
  output.result(result, () => print(output, result, flags.record));
  return result.ok ? EXIT.ok : EXIT.failed;
}

function print(
  output: Output,
  { ok, records, counts, observations }: Verification,
  recordedTo: string | undefined,
): void {
  const ofKind = (wanted: Observation['kind']): Observation[] =>
    observations.filter(({ kind }) => kind === wanted);
  for (const [kind, label, colour] of LABELS) {
    const found = ofKind(kind);
    const lines = found.slice(0, MAX_LINES).map(({ subject, message }) => `${subject}: ${message}`);
    if (found.length > MAX_LINES) lines.push(`and ${found.length - MAX_LINES} more; --json lists them all`);
    // Names come from the cluster's users, and must not control the terminal.
    for (const line of lines)
      output.line(`${output.style(colour, label.padEnd(10))} ${line.replace(/\p{Cc}/gu, '?')}`);
  }
  const contents = [...Object.entries(counts), ['record', records] as const].map(([what, count]) =>
    counted(count, what),
  );
  output.line(`${recordedTo === undefined ? 'Compared' : 'Recorded'} ${contents.join(', ')}`);
  const unverified = `${counted(ofKind('unverified').length, 'item')} unverified`;
  if (recordedTo !== undefined)
    output.line(ok ? `Wrote ${recordedTo}` : `Wrote ${recordedTo}, which is incomplete: ${unverified}`);
  else
    output.line(
      ok ? 'No differences' : `${counted(ofKind('difference').length, 'difference')}, ${unverified}`,
    );
}

function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}
