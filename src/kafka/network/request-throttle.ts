import { isPromise } from '../../base/realm.ts';
import type { Clock } from '../../env/clock.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { FetchRequest } from '../../wire/kafka/messages/01-fetch.ts';
import type { Infer } from '../../wire/kafka/schema/index.ts';
import {
  type ConnectionInfo,
  closeConnection,
  type HandlerResult,
  type HandlerReturn,
  noResponse,
  type RequestContext,
} from '../api/common/handler.ts';
import type { ClientQuotas } from '../quota/client-quotas.ts';
import { RequestMeter } from '../quota/request-meter.ts';

/**
 * Inter-broker requests are exempt from the request quota, unless the sender is unauthorized (`KafkaApis`,
 * 3.9).
 */
const EXEMPT_APIS: ReadonlySet<number> = new Set([
  ApiKey.LeaderAndIsr,
  ApiKey.StopReplica,
  ApiKey.UpdateMetadata,
  ApiKey.ControlledShutdown,
  ApiKey.WriteTxnMarkers,
  ApiKey.AlterPartition,
]);

/**
 * Reports the throttle time to clients over their quota, and mutes their connections for that long (KIP-219).
 */
export class RequestThrottle {
  private readonly clock: Clock;
  private readonly quotas: ClientQuotas;

  constructor(clock: Clock, quotas: ClientQuotas) {
    this.clock = clock;
    this.quotas = quotas;
  }

  /** Undefined on a broker without quotas. */
  meterFor(
    { principal }: ConnectionInfo,
    clientId: string | null,
    receivedMs: number,
  ): RequestMeter | undefined {
    if (this.quotas.isEmpty) return undefined;
    const user = principal.slice(principal.indexOf(':') + 1);
    return new RequestMeter(this.quotas, this.clock, user, clientId ?? '', receivedMs);
  }

  /** Encodes a handler's result with its throttle time. */
  respond<Encoded>(
    meter: RequestMeter,
    request: unknown,
    context: RequestContext,
    returned: HandlerReturn<unknown>,
    encode: (result: HandlerResult<unknown>) => Encoded,
  ): Encoded | Promise<Encoded> {
    const { apiKey, connection } = context;
    if (apiKey === ApiKey.Fetch && isFromFollower(request)) {
      return isPromise(returned) ? returned.then(encode) : encode(returned);
    }
    const expectsNoResponse = apiKey === ApiKey.Produce && fieldOf(request, 'acks') === 0;
    if (apiKey === ApiKey.Produce || apiKey === ApiKey.OffsetCommit) {
      // Apache records usage when it responds. Here that is too late: more requests would be appended while
      // this one waits for replication.
      if (apiKey === ApiKey.Produce) meter.produced(context.requestBytes);
      if (!expectsNoResponse) meter.judgeTime();
      this.mute(connection, meter.throttleTimeMs);
    }
    const finish = (result: HandlerResult<unknown>): Encoded => {
      if (expectsNoResponse || result === noResponse || result === closeConnection) return encode(result);
      const isAllowed = fieldOf(result, 'errorCode') !== ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
      if (EXEMPT_APIS.has(apiKey) && isAllowed) return encode(result);
      meter.judgeTime();
      const { throttleTimeMs } = meter;
      this.mute(connection, throttleTimeMs);
      const encoded = encode(throttleTimeMs > 0 ? Object.assign({}, result, { throttleTimeMs }) : result);
      meter.recordTime();
      return encoded;
    };
    if (!isPromise(returned)) return finish(returned);
    meter.pause();
    return returned.then((result) => {
      meter.resume();
      return finish(result);
    });
  }

  private mute(connection: ConnectionInfo, forMs: number): void {
    if (forMs > 0)
      connection.mutedUntilMs = Math.max(connection.mutedUntilMs ?? 0, this.clock.monotonicMs() + forMs);
  }
}

/** The replica id is in one of two fields, depending on the version; the other keeps its default of -1. */
export function isFromFollower(request: unknown): boolean {
  const { replicaId, replicaState } = request as Infer<typeof FetchRequest>;
  return replicaId >= 0 || replicaState.replicaId >= 0;
}

function fieldOf(message: unknown, name: string): unknown {
  return typeof message === 'object' && message !== null ? Reflect.get(message, name) : undefined;
}
