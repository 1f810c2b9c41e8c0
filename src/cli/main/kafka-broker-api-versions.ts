import { kafkaBrokerApiVersionsOptions as specs } from '../options/kafka-broker-api-versions.ts';
import { introduction } from '../tool/introductions.ts';
import { parseToolArgs, requireOptions, runTool, uncaught } from '../tool/tool.ts';

/** `kafka-broker-api-versions.sh`: prints the API versions that each broker supports. */
export const finished = runTool(async (args) => {
  const options = parseToolArgs(specs, introduction('kafka-broker-api-versions'), args);
  requireOptions(specs, options, ['bootstrap-server']);
  const { printApiVersions } = await import('../kafka/api-versions.ts');
  await printApiVersions({
    bootstrapServers: options.required('bootstrap-server'),
    commandConfig: options.text('command-config'),
  });
  return 0;
}, uncaught);
