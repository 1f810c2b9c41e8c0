import { Budget } from '../common/format.ts';
import { MAX_PROTO_CHARS, MAX_VALUES } from '../common/record-formats.ts';
import { displayed } from './display.ts';
import { checkFields, messageNamed } from './message-indexes.ts';
import { parseProto } from './proto-file.ts';

/** Returns a function that decodes a message without a schema id to JSON, and throws if the bytes do not fit. */
export function plainMessageDecoder(proto: string, name: string | undefined): (bytes: Buffer) => string {
  if (proto.length > MAX_PROTO_CHARS) throw new Error(`it has more than ${MAX_PROTO_CHARS} characters`);
  const budget = new Budget(MAX_VALUES);
  const file = parseProto(proto, [], budget);
  if (file.messages.length === 0) throw new Error('it defines no message');
  const message = messageNamed(file, name);
  return (bytes) => {
    checkFields(message, bytes);
    budget.renew();
    return JSON.stringify(displayed(message.type, message.type.decode(bytes)));
  };
}
