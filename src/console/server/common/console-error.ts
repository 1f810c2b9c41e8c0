import { ConnectApiError } from '../../../clients/connect/connect-api-error.ts';
import { KafkaError } from '../../../clients/kafka/common/kafka-error.ts';
import { ZooKeeperError } from '../../../clients/zookeeper/core/zookeeper-error.ts';
import { SchemaRegistryError } from '../../../formats/common/registry-error.ts';
import { HttpError } from '../../../http/http-server.ts';
import type { Failure } from '../../api/call.ts';

/** A call rejected by the console itself. The message includes the remedy. */
export class ConsoleError extends HttpError {
  readonly code: string;

  constructor(code: string, text: string, status = 400) {
    super(status, text);
    this.code = code;
  }
}

/** Reduces an error to its code and message, for use in a response. */
export function toFailure({ code, message }: Failure): Failure {
  return { code, message };
}

/** Converts an error to the failure sent to the page. Returns undefined for a bug. */
export function failureOf(error: unknown): (Failure & { readonly status: number }) | undefined {
  if (error instanceof HttpError) {
    const code = error instanceof ConsoleError ? error.code : 'BAD_REQUEST';
    return { status: error.status, code, message: error.message };
  }
  if (
    error instanceof KafkaError ||
    error instanceof ZooKeeperError ||
    error instanceof SchemaRegistryError ||
    error instanceof ConnectApiError
  )
    return { status: 409, code: error.code, message: error.message };
  return undefined;
}
