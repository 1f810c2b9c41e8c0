import { reportUnsupportedTool } from '../argparse/unsupported-tool.ts';

reportUnsupportedTool(
  'kafka-client-metrics',
  'it configures client metrics subscriptions (KIP-714), which brokers in ZooKeeper mode do not support',
);
