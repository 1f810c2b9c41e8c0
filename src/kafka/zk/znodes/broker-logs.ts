import { controllerEpochPath } from './controller.ts';
import { encodeObject, ZnodeObject } from './json.ts';

/**
 * `/controller_epoch/logs-ID`: what a broker's log directories must match at its next start, and its report of
 * suspect logs to the controller. Apache Kafka has no such znode and ignores it.
 */
export function brokerLogsPath(brokerId: number): string {
  return `${controllerEpochPath}/logs-${brokerId}`;
}

export interface BrokerLogs {
  /** The epoch that the broker last wrote to its log directories; -1 if it has written none. */
  readonly brokerEpoch: number;
  /** The number of directories that it wrote the epoch to. */
  readonly logDirs: number;
  /** The in-sync replicas, as `topic-partition`, whose logs are known to be lost. */
  readonly lost: readonly string[];
  /** The in-sync replicas whose logs are in doubt. */
  readonly inDoubt: readonly string[];
  /** The lists did not fit, so all other replicas count as in doubt. */
  readonly hasUnlisted: boolean;
  /** The epoch of the directories that had the lost logs, by which they are recognized if they come back. */
  readonly epochBeforeLoss: number | undefined;
  /** The logs that were lost at a later start than the first ones, as `topic-partition@epoch` with their directory's epoch. */
  readonly laterLosses?: readonly string[];
  /** The directories that were offline when the lost logs were reported. */
  readonly offlineLogDirs?: readonly string[];
}

/** The epoch of each entry of `laterLosses`, by its partition. */
export function laterLossesOf(logs: BrokerLogs | null): Map<string, number> {
  const entries = logs?.laterLosses?.map((entry) => entry.split('@'));
  return new Map(entries?.map(([key = '', epoch]) => [key, Number(epoch)]));
}

export function encodeBrokerLogs(logs: BrokerLogs): Buffer {
  const { brokerEpoch, logDirs, lost, inDoubt, hasUnlisted, epochBeforeLoss, laterLosses } = logs;
  return encodeObject({
    version: 1,
    broker_epoch: brokerEpoch,
    log_dirs: logDirs,
    lost,
    unverified: inDoubt,
    ...(hasUnlisted && { unlisted: 1 }),
    ...(epochBeforeLoss !== undefined && { epoch_before_loss: epochBeforeLoss }),
    ...(laterLosses !== undefined && { later_losses: laterLosses }),
    ...(logs.offlineLogDirs !== undefined && { offline_log_dirs: logs.offlineLogDirs }),
  });
}

export function decodeBrokerLogs(brokerId: number, data: Buffer | null): BrokerLogs {
  const json = ZnodeObject.parse(brokerLogsPath(brokerId), data);
  return {
    brokerEpoch: json.integer('broker_epoch'),
    logDirs: json.integer('log_dirs'),
    lost: json.strings('lost'),
    inDoubt: json.has('unverified') ? json.strings('unverified') : [],
    hasUnlisted: json.has('unlisted'),
    epochBeforeLoss: json.has('epoch_before_loss') ? json.integer('epoch_before_loss') : undefined,
    ...(json.has('later_losses') && { laterLosses: json.strings('later_losses') }),
    ...(json.has('offline_log_dirs') && { offlineLogDirs: json.strings('offline_log_dirs') }),
  };
}
