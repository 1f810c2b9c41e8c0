import { messageAndTrace, runTool, ToolExit } from '../tool/tool.ts';

const USAGE =
  'USAGE: java org.apache.kafka.tools.EndToEndLatency broker_list topic num_messages producer_acks message_size_bytes [optional] properties_file\n';
const HELP = `
Measures the time from sending a record to receiving it. producer_acks is 1 or all.

Example:
  kafka-e2e-latency localhost:9092 orders 1000 all 100
`;

/** `kafka-e2e-latency.sh`: measures the latency from producing a record to consuming it. */
export const finished = runTool(async (args) => {
  if (args.length !== 5 && args.length !== 6) throw new ToolExit(1, { stderr: USAGE + HELP });
  const { measureLatency } = await import('../perf/end-to-end-latency.ts');
  return measureLatency(args);
}, messageAndTrace);
