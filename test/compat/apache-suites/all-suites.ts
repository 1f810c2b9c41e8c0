import { curatorSuite } from './curator/suite.ts';
import { kafkaSuite } from './kafka/suite.ts';
import { kafka40Suite } from './kafka40/suite.ts';
import { streamsSuite } from './streams/suite.ts';
import type { Suite } from './suite.ts';
import { zookeeperSuite } from './zookeeper/suite.ts';

export const allSuites: readonly Suite[] = [
  kafkaSuite,
  kafka40Suite,
  streamsSuite,
  zookeeperSuite,
  curatorSuite,
];
