import { parseAdminConfig } from '../../clients/kafka/node-config.ts';
import { securityOfSubcommand } from '../common/zookeeper-access.ts';
import { diagnose } from '../doctor/diagnose.ts';
import { type Finding, summaryOf, VERDICTS, type Verdict } from '../doctor/finding.ts';
import { checkPlatform } from '../doctor/platform.ts';
import { kafkaOpts } from '../tool/client-settings.ts';
import { type ConnectionFlags, clientProperties, printConfigNotes } from './connection.ts';
import { EXIT, type SubcommandContext } from './subcommand.ts';

interface DoctorFlags extends ConnectionFlags {
  readonly zookeeper?: string;
  readonly zookeeperConfig?: string;
  readonly probeClock?: boolean;
}

type Context = SubcommandContext<DoctorFlags>;

/**
 * The `doctor` subcommand. Checks a cluster from the client's side and prints problems with their remedies.
 */
export async function examine(context: Context): Promise<number> {
  const { env, flags, output } = context;
  const { options, notes } = parseAdminConfig(clientProperties(env, flags), kafkaOpts());
  printConfigNotes(output, notes);
  // The findings report connection problems, with their own remedies.
  const onConnectionProblem = (): void => undefined;
  const connectString = flags.zookeeper ?? process.env['ZOOKEEPER_CONNECT'];
  const zookeeper =
    connectString === undefined
      ? undefined
      : {
          connectString,
          security: await securityOfSubcommand(env, flags.zookeeperConfig),
          probeClock: flags.probeClock === true,
        };
  const kafka = { ...options, onConnectionProblem };
  const findings = await diagnose(env, { kafka, zookeeper, timeoutMs: flags.timeout });
  return report(context, [...findings, ...(await checkPlatform())]);
}

const SIGNS: Readonly<Record<Verdict, readonly [sign: string, colour: 'green' | 'dim' | 'yellow' | 'red']>> =
  {
    ok: ['ok', 'green'],
    unknown: ['?', 'dim'],
    warning: ['warning', 'yellow'],
    problem: ['PROBLEM', 'red'],
  };

function report({ output }: Context, findings: readonly Finding[]): number {
  const count = (verdict: Verdict) => findings.filter((finding) => finding.verdict === verdict).length;
  const counts = Object.fromEntries(VERDICTS.map((verdict) => [verdict, count(verdict)]));
  const ok = count('problem') === 0;
  output.result({ ok, counts, findings }, () => {
    for (const { check, verdict, message, remedy } of findings) {
      const [sign, colour] = SIGNS[verdict];
      output.line(`${output.style(colour, sign.padEnd(8))} ${check.padEnd(10)} ${message}`);
      if (remedy !== undefined) output.line(`${' '.repeat(20)}-> ${remedy}`);
    }
    output.line(`\n${summaryOf(findings)}`);
  });
  return ok ? EXIT.ok : EXIT.failed;
}
