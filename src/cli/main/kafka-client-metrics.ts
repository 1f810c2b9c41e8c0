import { reportUnsupportedTool } from '../argparse/unsupported-tool.ts';

reportUnsupportedTool(
  'kafka-client-metrics',
  'it sets up the metrics that clients push (KIP-714), which brokers with ZooKeeper do not take',
);
