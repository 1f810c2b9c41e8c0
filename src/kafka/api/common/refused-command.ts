import type { Log } from '../../../env/log.ts';
import type { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { TopicPartition } from '../../../wire/kafka/topic-partition.ts';
import type { CommandHeader, CommandResult, CommandTarget } from '../../metadata/controller-commands.ts';
import type { RequestContext } from './handler.ts';

/** Correlation ids on a new connection start at 0 or 1. */
const FIRST_CORRELATION_ID = 1;

/** The epochs of a controller request and the connection that carried it. */
interface Received {
  readonly controllerEpoch: number;
  readonly brokerEpoch: number;
  readonly connectionId: number;
  readonly correlationId: number;
}

/**
 * Detects controller requests that arrive late. A controller has one connection to each broker; after a
 * timeout it reconnects and resends. The original may still arrive minutes later, when the network recovers,
 * with valid epochs. Applying it could delete a recreated topic or create a second leader. Apache's broker
 * (`KafkaApis.handleStopReplicaRequest`, 3.9) applies it.
 */
export class CommandOrder {
  readonly #log: Log;
  #last: Received = { controllerEpoch: -1, brokerEpoch: -1, connectionId: -1, correlationId: -1 };

  constructor(log: Log) {
    this.#log = log;
  }

  /**
   * Call once per request, on arrival. The caller closes the connection of a late request; a controller that
   * still uses that connection reconnects and resends.
   */
  isLate({ controllerId, controllerEpoch, brokerEpoch }: CommandHeader, request: RequestContext): boolean {
    const { correlationId, connection } = request;
    const received = { controllerEpoch, brokerEpoch, connectionId: connection.id, correlationId };
    // Requests from a previous controller are rejected later by the epoch check.
    if (controllerEpoch < this.#last.controllerEpoch) return false;
    if (!isBefore(received, this.#last)) {
      this.#last = received;
      return false;
    }
    const client = `${connection.clientHost}:${connection.clientPort}`;
    this.#log.warn('rejected a controller request that arrived out of order', {
      controllerId,
      controllerEpoch,
      client,
    });
    return true;
  }
}

/**
 * Connections are accepted in the order they were opened, unless a TCP handshake was retransmitted. The
 * correlation id reveals that case: a controller keeps counting across connections while the broker epoch
 * stays the same.
 */
function isBefore(received: Received, last: Received): boolean {
  if (received.controllerEpoch !== last.controllerEpoch) return false;
  if (received.connectionId <= last.connectionId) return received.connectionId < last.connectionId;
  const countsOn = received.brokerEpoch === last.brokerEpoch && received.brokerEpoch >= 0;
  return (
    countsOn && received.correlationId > FIRST_CORRELATION_ID && received.correlationId <= last.correlationId
  );
}

/** What the handler of one of the controller's requests needs. */
export interface CommandApi<K extends keyof CommandTarget> {
  readonly commands: Pick<CommandTarget, K>;
  readonly order: CommandOrder;
}

/** Builds a result with the same error for a controller request and each of its partitions. */
export function refusedCommand(
  { partitions }: { readonly partitions: readonly TopicPartition[] },
  errorCode: ErrorCode,
): CommandResult {
  return {
    errorCode,
    partitions: partitions.map(({ topic, partition }) => ({ topic, partition, errorCode })),
  };
}
