import { int, short } from '../../../base/config-keys/config-def.ts';
import { atLeast, between } from '../../../base/config-keys/validators.ts';

/** Share group keys added after 3.9. DescribeConfigs lists them only if they are set. */
export const sharesDefs = {
  'group.share.max.delivery.count.limit': int(10, { valid: between(5, 25) }),
  'group.share.max.partition.max.record.locks': int(4000, { valid: between(2000, 10000) }),
  'group.share.max.share.sessions': int(2000, { valid: atLeast(1) }),
  'group.share.min.delivery.count.limit': int(2, { valid: between(2, 5) }),
  'group.share.min.partition.max.record.locks': int(100, { valid: between(100, 2000) }),
  'share.coordinator.load.buffer.size': int(5_242_880, { valid: atLeast(1) }),
  'share.coordinator.snapshot.update.records.per.snapshot': int(500, { valid: between(0, 500) }),
  'share.coordinator.state.topic.min.isr': short(2, { valid: atLeast(1) }),
  'share.coordinator.state.topic.num.partitions': int(50, { valid: atLeast(1) }),
  'share.coordinator.state.topic.prune.interval.ms': int(300_000, { valid: atLeast(1), internal: true }),
  'share.coordinator.state.topic.replication.factor': short(3, { valid: atLeast(1) }),
  'share.coordinator.state.topic.segment.bytes': int(104_857_600, { valid: atLeast(1) }),
  'share.coordinator.write.timeout.ms': int(5000, { valid: atLeast(1) }),
};
