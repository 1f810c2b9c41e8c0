import { encodeObject, members, ZnodeObject } from './json.ts';

/**
 * `/controller_epoch/settled`: the broker epochs that controllers have processed. Apache Kafka has no such
 * znode and ignores it.
 */
export const settledEpochsPath = '/controller_epoch/settled';

/** Version 2 has the fields of version 1, and says that the controller reads `/controller_epoch/logs-ID`. */
const VERSION = 2;

export interface SettledEpochs {
  /**
   * Epoch of the last controller that maintained this znode. A higher `/controller_epoch` means that another
   * implementation has been controller since.
   */
  controllerEpoch: number;
  /** Epoch by broker id; null if unknown. */
  brokerEpochs: ReadonlyMap<number, number> | null;
}

export interface StoredSettledEpochs extends SettledEpochs {
  readsLogReports: boolean;
}

export function encodeSettledEpochs({ controllerEpoch, brokerEpochs }: SettledEpochs): Buffer {
  const epochs = brokerEpochs && members([...brokerEpochs].map(([id, epoch]) => [String(id), epoch]));
  return encodeObject({ version: VERSION, controller_epoch: controllerEpoch, broker_epochs: epochs });
}

export function decodeSettledEpochs(data: Buffer | null): StoredSettledEpochs {
  const json = ZnodeObject.parse(settledEpochsPath, data);
  const epochs = json.optionalObject('broker_epochs');
  return {
    readsLogReports: json.integer('version') >= VERSION,
    controllerEpoch: json.integer('controller_epoch'),
    brokerEpochs: epochs && new Map(epochs.keys().map((id) => [Number(id), epochs.integer(id)])),
  };
}
