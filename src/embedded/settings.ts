/** What servers for one machine are set to, by `start()` and by the test kit. */

/** As in Apache's sample server.properties, with so many replicas of the internal topics. */
export function localBroker(replicas: number): Record<string, string> {
  const inSync = String(Math.max(1, replicas - 1));
  return {
    'offsets.topic.replication.factor': String(replicas),
    'transaction.state.log.replication.factor': String(replicas),
    'transaction.state.log.min.isr': inSync,
    'share.coordinator.state.topic.replication.factor': String(replicas),
    'share.coordinator.state.topic.min.isr': inSync,
    'group.initial.rebalance.delay.ms': '0',
  };
}

/** Members of the new groups learn of each step at their next heartbeat, which Apache has 5 s apart. */
const quickGroups = {
  'group.consumer.heartbeat.interval.ms': '200',
  'group.consumer.min.heartbeat.interval.ms': '50',
  'group.consumer.min.session.timeout.ms': '1000',
  'group.share.heartbeat.interval.ms': '200',
  'group.share.min.heartbeat.interval.ms': '50',
  'group.share.min.session.timeout.ms': '1000',
  'group.share.min.record.lock.duration.ms': '1000',
};

/** All clients of ZooKeeper have one address here. */
export const localKeeper = {
  tickTime: '2000',
  maxClientCnxns: '0',
  '4lw.commands.whitelist': 'ruok,srvr,stat,mntr,conf,isro,envi',
  extendedTypesEnabled: 'true',
  'admin.enableServer': 'false',
};

/** Values as a file would have them: in JavaScript numbers are given as numbers. */
export function texts(config: Readonly<Record<string, unknown>> = {}): Record<string, string> {
  const given = Object.entries(config).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([key, value]) => [key, String(value)]));
}

/** Who sets a minimum has Apache's default for what it bounds, which ours may be below. */
export function quickGroupsBeside(config: Readonly<Record<string, string>>): Record<string, string> {
  const minimumOf = (key: string) => key.replace('.heartbeat.', '.min.heartbeat.');
  return Object.fromEntries(Object.entries(quickGroups).filter(([key]) => !(minimumOf(key) in config)));
}
