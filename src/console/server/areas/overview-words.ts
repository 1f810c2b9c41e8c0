import type { KafkaError } from '../../../clients/kafka/kafka-error.ts';
import type { Failure } from '../../api/call.ts';

export function addressOf({ host, port }: { readonly host: string; readonly port: number }): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** For an error that stands in the place of a part of an answer. */
export function told({ code, message }: KafkaError): Failure {
  return { code, message };
}
