import { errorMessage } from '../../../../base/error-message.ts';
import type { StoredRecord } from '../../../../clients/kafka/consumer/record-json.ts';
import type { ProducerRecord } from '../../../../clients/kafka/producer/state/producer-record.ts';
import type { Resent } from '../../../api/records.ts';
import type { AreaDependencies } from '../../common/handlers.ts';
import { originOf } from './dead-letters.ts';
import { produce } from './produce.ts';
import type { Readings } from './reading.ts';
import { RedriveHistory } from './redrive-history.ts';

const MAX_UNRECORDED = 100_000;

const keyOf = (topicId: string, { topic, partition, offset }: StoredRecord): string =>
  `${topic}-${partition}@${offset} ${topicId}`;

/** Sends single records again, and records the dead letters that return to their origin, so that a redrive skips them. */
export class Resends {
  private readonly deps: AreaDependencies;
  private readonly readings: Readings;
  /** The dead letters that were sent, but could not be written to the history. Oldest first. */
  private readonly unrecorded = new Set<string>();

  constructor(deps: AreaDependencies, readings: Readings) {
    this.deps = deps;
    this.readings = readings;
  }

  /** `copy` is the record for its new topic, and may be edited. */
  async send(
    record: StoredRecord,
    copy: ProducerRecord<Buffer, Buffer>,
    signal: AbortSignal,
  ): Promise<Resent> {
    const { deps } = this;
    if (copy.topic === record.topic || originOf(record)?.topic !== copy.topic)
      return produce(deps, copy, signal);
    const topics = await deps.clusters.admin().describeTopics([record.topic], { signal });
    // Closing the page must not separate the record from its entry in the history.
    const written = await produce(deps, copy, deps.closing);
    const unrecordedKey = keyOf(`${topics.get(record.topic)?.topicId}`, record);
    this.unrecorded.add(unrecordedKey);
    try {
      const history = await RedriveHistory.read(deps, this.readings, record.topic, deps.closing);
      await history.prepare(deps.closing);
      await produce(deps, history.sentAloneEntry(record), deps.closing);
      this.unrecorded.delete(unrecordedKey);
      return written;
    } catch (error) {
      for (const oldest of this.unrecorded)
        if (this.unrecorded.size > MAX_UNRECORDED) this.unrecorded.delete(oldest);
        else break;
      const historyFailure = errorMessage(error);
      deps.env.log.warn(`a dead letter was sent again, but only this console knows it: ${historyFailure}`);
      // The record was sent, and an error would invite the user to repeat it.
      return { ...written, historyFailure };
    }
  }

  wasSent(record: StoredRecord, history: RedriveHistory): boolean {
    return history.wasSentAlone(record) || this.unrecorded.has(keyOf(history.topicId, record));
  }
}
