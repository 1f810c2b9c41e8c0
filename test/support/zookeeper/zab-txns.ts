import { OpCode } from '../../../src/wire/zookeeper/op-codes.ts';
import { type EncodedTxn, encodedTxn, type TxnEntry } from '../../../src/wire/zookeeper/txn-entry.ts';
import { counterOf, epochOf, makeZxid } from '../../../src/wire/zookeeper/zxid.ts';

/** As `epoch.counter`. */
export function show(zxid: number): string {
  return zxid < 0 ? String(zxid) : `${epochOf(zxid)}.${counterOf(zxid)}`;
}

/** A transaction at time 0 that changes nothing, or a reconfiguration to the text `config`. */
export function txn(epoch: number, counter: number, config?: string): EncodedTxn {
  const body: TxnEntry['body'] =
    config === undefined
      ? { type: OpCode.error, txn: { err: 0 } }
      : { type: OpCode.reconfig, txn: { path: '/zookeeper/config', data: Buffer.from(config), version: -1 } };
  return encodedTxn({
    header: { clientId: 1n, cxid: 0, zxid: makeZxid(epoch, counter), time: 0, type: body.type },
    body,
  });
}
