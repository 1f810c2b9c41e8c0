import { reportUnsupportedTool } from '../argparse/unsupported-tool.ts';

reportUnsupportedTool(
  'kafka-client-metrics',
  'it configures client metrics subscriptions (KIP-714), but Streamkeeper does not collect metrics from clients. Export them from the client process instead',
);
