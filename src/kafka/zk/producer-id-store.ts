import { isZooKeeperError } from './port.ts';
import type { ZkConnection } from './zk-connection.ts';
import {
  decodeProducerIdBlock,
  encodeProducerIdBlock,
  type ProducerIdBlock,
  producerIdBlockPath,
} from './znodes/producer-id-block.ts';

const blockSize = 1000n;
const lastProducerId = 2n ** 63n - 1n;

function firstAfter(block: Buffer | null): bigint {
  return block === null ? 0n : decodeProducerIdBlock(block).last + 1n;
}

/** Hands out blocks of producer ids that no other broker gets (`ZkProducerIdManager`). */
export class ProducerIdStore {
  readonly #zk: ZkConnection;

  constructor(zk: ZkConnection) {
    this.#zk = zk;
  }

  async firstUnissued(): Promise<bigint> {
    return firstAfter((await this.#zk.run((session) => session.getData(producerIdBlockPath))).data);
  }

  /** Ids below `atLeast` are skipped for good. */
  async nextBlock(brokerId: number, atLeast = 0n): Promise<ProducerIdBlock> {
    for (;;) {
      const { data, stat } = await this.#zk.run((session) => session.getData(producerIdBlockPath));
      const unissued = firstAfter(data);
      const first = unissued > atLeast ? unissued : atLeast;
      const block = { brokerId, first, last: first + blockSize - 1n };
      if (block.last > lastProducerId) {
        throw new Error(`all producer ids have been used: ${producerIdBlockPath} is exhausted`);
      }
      try {
        const encoded = encodeProducerIdBlock(block);
        await this.#zk.run((session) => session.setData(producerIdBlockPath, encoded, stat.version));
        return block;
      } catch (error) {
        if (!isZooKeeperError(error, 'BADVERSION')) throw error;
      }
    }
  }
}
