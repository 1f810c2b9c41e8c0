import { parseAdminConfig } from '../../clients/kafka/config/admin-config.ts';
import { startConsole } from '../../console/server/console-server.ts';
import { closeOnSignal } from '../../env/node/processes.ts';
import { kafkaOpts } from '../client-settings.ts';
import { securityOfVerb } from '../zookeeper-access.ts';
import { type ConnectionFlags, clientProperties, tellNotes } from './connection.ts';
import { EXIT, type VerbContext } from './verb.ts';

interface ConsoleFlags extends ConnectionFlags {
  readonly zookeeper?: string;
  readonly zookeeperConfig?: string;
  readonly port: number;
  readonly readOnly?: boolean;
}

/** `console`: serves until it is told to end. */
export async function serveConsole({ env, output, flags }: VerbContext<ConsoleFlags>): Promise<number> {
  const { options: kafka, notes } = parseAdminConfig(clientProperties(env, flags), kafkaOpts());
  tellNotes(output, notes);
  const connectString = flags.zookeeper ?? process.env['ZOOKEEPER_CONNECT'];
  const zookeeper =
    connectString === undefined
      ? undefined
      : { connectString, security: await securityOfVerb(env, flags.zookeeperConfig) };
  const { port, readOnly: isReadOnly } = flags;
  const { url, close } = await startConsole(env, { host: '127.0.0.1', port, isReadOnly, kafka, zookeeper });
  closeOnSignal(close, (error) => output.error('FATAL', String(error)));
  output.result({ url }, () => output.line(`Console    ${url}`));
  return EXIT.ok;
}
