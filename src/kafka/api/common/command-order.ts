import type { Log } from '../../../env/log.ts';
import type { CommandHeader } from '../../metadata/controller-commands.ts';
import type { RequestContext } from './handler.ts';

/** Connections count their requests from 0 or 1 on. */
const FIRST_CORRELATION_ID = 1;

/** Where a command came from, and the epochs in it. */
interface Received {
  readonly controllerEpoch: number;
  readonly brokerEpoch: number;
  readonly connectionId: number;
  readonly correlationId: number;
}

/**
 * Tells which commands of the controller come late. A controller has one connection to a broker; when no answer comes it
 * gives that up and sends the command again over a new one. What it had sent before may still arrive, up to minutes later
 * when a path heals, and no epoch in it is out of date: carried out, it deletes a topic that was made anew meanwhile, or
 * makes a second leader. Apache's broker (`KafkaApis.handleStopReplicaRequest`, 3.9) does carry it out.
 */
export class CommandOrder {
  readonly #log: Log;
  readonly #isEnforced: boolean;
  #last: Received = { controllerEpoch: -1, brokerEpoch: -1, connectionId: -1, correlationId: -1 };

  constructor(log: Log, isEnforced: boolean) {
    this.#log = log;
    this.#isEnforced = isEnforced;
  }

  /**
   * To be asked once for each command, as it comes in. A late one is answered by closing its connection: a controller that
   * does still use it connects anew, and sends the command again.
   */
  isLate({ controllerId, controllerEpoch, brokerEpoch }: CommandHeader, request: RequestContext): boolean {
    const { correlationId, connection } = request;
    const received = { controllerEpoch, brokerEpoch, connectionId: connection.id, correlationId };
    // Commands of replaced controllers are refused by their epoch.
    if (!this.#isEnforced || controllerEpoch < this.#last.controllerEpoch) return false;
    if (!isBefore(received, this.#last)) {
      this.#last = received;
      return false;
    }
    const client = `${connection.clientHost}:${connection.clientPort}`;
    this.#log.warn('refused a command that the controller had sent before its last one', {
      controllerId,
      controllerEpoch,
      client,
    });
    return true;
  }
}

/**
 * Connections are accepted in the order in which they were made, but for those whose handshake had to be repeated. What
 * comes over one of these shows by its number: controllers count on from one connection to the next, for as long as the
 * broker keeps its registration.
 */
function isBefore(received: Received, last: Received): boolean {
  if (received.controllerEpoch !== last.controllerEpoch) return false;
  if (received.connectionId <= last.connectionId) return received.connectionId < last.connectionId;
  const countsOn = received.brokerEpoch === last.brokerEpoch && received.brokerEpoch >= 0;
  return (
    countsOn && received.correlationId > FIRST_CORRELATION_ID && received.correlationId <= last.correlationId
  );
}
