import { ByteWriter } from '../../../base/byte-writer.ts';
import type { Draft, Message } from '../../../wire/kafka/schema/index.ts';

const LENGTH_BYTES = 4;

/**
 * The bytes that a response counts against `consumer_byte_rate`: its body and length prefix
 * (`FetchResponse.sizeOf`).
 */
export function bodyBytes<M extends Message>(message: M, version: number, draft: Draft<M>): number {
  const writer = new ByteWriter();
  message.at(version).write(writer, draft);
  return LENGTH_BYTES + writer.length;
}
