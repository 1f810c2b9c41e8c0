import { deleteTopicsPath } from './admin.ts';
import { brokerIdsPath } from './broker-id.ts';
import { configChangesPath } from './config-change.ts';
import { consumersPath } from './consumer-offset.ts';
import { apacheEntityTypes, configTypePath } from './entity-config.ts';
import { isrChangesPath } from './isr-change.ts';
import { logDirEventsPath } from './log-dir-event.ts';
import { producerIdBlockPath } from './producer-id-block.ts';
import { topicsPath } from './topic.ts';

/** Empty znodes that every broker creates at startup if missing, with their parents, in this order. */
export const persistentPaths: readonly string[] = [
  consumersPath,
  brokerIdsPath,
  topicsPath,
  configChangesPath,
  deleteTopicsPath,
  '/brokers/seqid',
  isrChangesPath,
  producerIdBlockPath,
  logDirEventsPath,
  ...apacheEntityTypes.map(configTypePath),
];
