import { reportUnsupportedTool } from '../argparse/unsupported-tool.ts';

reportUnsupportedTool(
  'kafka-metadata-quorum',
  'it queries the KRaft controller quorum, but the controller of this cluster is a broker elected through ZooKeeper. Use kafka-broker-api-versions or zookeeper-shell get /controller',
);
