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

/** What brokers ask of each other takes no time from a quota, unless the sender may not ask it (`KafkaApis`, 3.9). */
const EXEMPT_APIS: ReadonlySet<number> = new Set([
  ApiKey.LeaderAndIsr,
  ApiKey.StopReplica,
  ApiKey.UpdateMetadata,
  ApiKey.ControlledShutdown,
  ApiKey.WriteTxnMarkers,
  ApiKey.AlterPartition,
]);

/** Tells clients that are beyond a quota how long to wait, and has their connections muted for that long (KIP-219). */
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

  /** Takes what a handler has just returned, and has it encoded with its throttle time. */
  answer<Encoded>(
    meter: RequestMeter,
    request: unknown,
    context: RequestContext,
    answer: HandlerReturn<unknown>,
    encode: (result: HandlerResult<unknown>) => Encoded,
  ): Encoded | Promise<Encoded> {
    const { apiKey, connection } = context;
    if (apiKey === ApiKey.Fetch && isFromFollower(request)) {
      return answer instanceof Promise ? answer.then(encode) : encode(answer);
    }
    const expectsNoResponse = apiKey === ApiKey.Produce && fieldOf(request, 'acks') === 0;
    if (apiKey === ApiKey.Produce) {
      // Apache counts when it answers. Here further requests would be appended while this one waits for replicas.
      meter.produced(context.requestBytes);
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
    if (!(answer instanceof Promise)) return finish(answer);
    meter.pause();
    return answer.then((result) => {
      meter.resume();
      return finish(result);
    });
  }

  private mute(connection: ConnectionInfo, forMs: number): void {
    if (forMs > 0)
      connection.mutedUntilMs = Math.max(connection.mutedUntilMs ?? 0, this.clock.monotonicMs() + forMs);
  }
}

/** The id stands in the one place or the other, by version; the other has its default of -1. */
export function isFromFollower(request: unknown): boolean {
  const { replicaId, replicaState } = request as Infer<typeof FetchRequest>;
  return replicaId >= 0 || replicaState.replicaId >= 0;
}

function fieldOf(message: unknown, name: string): unknown {
  return typeof message === 'object' && message !== null ? Reflect.get(message, name) : undefined;
}
