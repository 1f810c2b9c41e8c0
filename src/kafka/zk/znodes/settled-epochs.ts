import { encodeJson, members, ZnodeObject } from './json.ts';

/**
 * `/controller_epoch/settled`: which registrations of brokers controllers have dealt with, by the broker epochs. Apache's
 * cluster has no such node, and takes no notice of it.
 */
export const settledEpochsPath = '/controller_epoch/settled';

export interface SettledEpochs {
  /** Of the last controller that keeps this node: with a later one in `/controller_epoch`, another kind has ruled since. */
  controllerEpoch: number;
  /** Epoch by broker; null while nobody knows. */
  brokerEpochs: ReadonlyMap<number, number> | null;
}

export function encodeSettledEpochs({ controllerEpoch, brokerEpochs }: SettledEpochs): Buffer {
  return encodeJson(
    members([
      ['version', 1],
      ['controller_epoch', controllerEpoch],
      [
        'broker_epochs',
        brokerEpochs && members([...brokerEpochs].map(([brokerId, epoch]) => [String(brokerId), epoch])),
      ],
    ]),
  );
}

export function decodeSettledEpochs(data: Buffer | null): SettledEpochs {
  const json = ZnodeObject.parse(settledEpochsPath, data);
  const epochs = json.optionalObject('broker_epochs');
  return {
    controllerEpoch: json.integer('controller_epoch'),
    brokerEpochs: epochs && new Map(epochs.keys().map((id) => [Number(id), epochs.integer(id)])),
  };
}
