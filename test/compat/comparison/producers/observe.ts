import assert from 'node:assert/strict';
import { pause } from '../../../../src/base/pause.ts';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { RecordBatch } from '../../../../src/wire/kafka/records/batch.ts';
import { rawBody, readBatch } from '../../../../src/wire/kafka/records/records.ts';
import { until } from '../../../../tools/until.ts';
import type { Side } from '../table.ts';
import { BATCH_RECORDS, type ProducerCell, VALUE_BYTES } from './conditions.ts';
import { commandOf, ProducerProcess } from './producer-process.ts';
import { FIRST_LEADER, Site, TOPIC } from './site.ts';

export type Observed = {
  readonly failedSends: number;
  /** The distinct errors of those sends. */
  readonly errors: readonly string[];
  /** Acknowledged, but not in the last leader's log. */
  readonly lostRecords: number;
  readonly repeatedRecords: number;
  /** Stored with other bytes than the producer sent. */
  readonly rebuiltBatches: number;
};

const SMALL_VOLUME_BYTES = 16 * 1024 * 1024;
const FILLER = { topic: 'traces', value: Buffer.alloc(1_000_000) };
const SEND_INTERVAL_MS = 50;

/** Also returns the batches that the client has sent. */
export async function runCell(
  cell: ProducerCell,
  side: Side,
): Promise<{ observed: Observed; sent: RecordBatch[] }> {
  const command = await commandOf(cell.client, side.toolbox);
  const site = new Site();
  let admin: Admin | undefined;
  let producer: ProducerProcess | undefined;
  try {
    await site.start(side, cell.event === 'full disk' ? SMALL_VOLUME_BYTES : undefined);
    const { env, bootstrapServers } = site;
    admin = new Admin(env, { bootstrapServers });
    await admin.createTopics([
      { name: TOPIC, assignments: [[FIRST_LEADER, 1, 2]] },
      { name: FILLER.topic, assignments: [[1, 2, FIRST_LEADER]] },
    ]);
    producer = new ProducerProcess([...command, bootstrapServers, TOPIC, cell.codec]);
    await sendThroughEvent(cell, site, admin, producer);
    return { observed: resultOf(cell, site, producer), sent: site.sent };
  } finally {
    await producer?.close();
    await admin?.close();
    await site.close();
  }
}

/** Sends before, during and after the cell's event. */
async function sendThroughEvent(
  cell: ProducerCell,
  site: Site,
  admin: Admin,
  producer: ProducerProcess,
): Promise<void> {
  let count = 0;
  const nextValue = (): string => ''.padEnd(VALUE_BYTES, `order-${count++};`);
  const send = (): Promise<void> =>
    producer.send(Array.from({ length: BATCH_RECORDS[cell.batches] }, nextValue));
  let isOver = false;
  const keepSending = async (): Promise<void> => {
    while (!isOver) await Promise.all([send(), pause(site.env.timers, SEND_INTERVAL_MS)]);
  };
  await send();
  const event = causeEvent(cell, site, admin).finally(() => {
    isOver = true;
  });
  await Promise.all([event, keepSending()]);
  await send();
}

async function causeEvent({ event }: ProducerCell, site: Site, admin: Admin): Promise<void> {
  if (event === 'none') return;
  if (event === 'full disk') await fillSmallVolume(site);
  else {
    const partition = { topic: TOPIC, partition: 0 };
    await admin.alterPartitionReassignments([{ ...partition, replicas: [1, 2, FIRST_LEADER] }]);
    await admin.electLeaders('PREFERRED', { partitions: [partition] });
  }
  await until('another broker leads', () => site.leader === 1 || site.leader === 2);
}

async function fillSmallVolume({ env, bootstrapServers }: Site): Promise<void> {
  const producer = new Producer(env, { bootstrapServers, acks: 1 });
  try {
    for (let bytes = 0; bytes < SMALL_VOLUME_BYTES; bytes += FILLER.value.length) await producer.send(FILLER);
  } finally {
    await producer.close();
  }
}

function resultOf(
  cell: ProducerCell,
  { sent, stored }: Site,
  { acknowledged, errors }: ProducerProcess,
): Observed {
  assert.ok(
    sent.some(
      ({ compression, count }) =>
        compression === cell.codec && (count ?? 0) > BATCH_RECORDS[cell.batches] / 2,
    ),
    "the client has sent no batch of the cell's codec and size",
  );
  const values = stored.flatMap((batch) => Array.from(readBatch(batch), ({ value }) => String(value)));
  const distinct = new Set(values);
  const sentBodies = sent.map(rawBody);
  return {
    failedSends: errors.length,
    errors: [...new Set(errors)],
    lostRecords: acknowledged.filter((value) => !distinct.has(value)).length,
    repeatedRecords: values.length - distinct.size,
    rebuiltBatches: stored.filter((batch) => !sentBodies.some((body) => body.equals(rawBody(batch)))).length,
  };
}
