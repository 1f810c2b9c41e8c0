import type { RequestObserver } from '../kafka/network/request-observer.ts';
import type { Instrumentation } from './common/instrumentation.ts';

interface NetworkEvents {
  readonly [key: string]: string;
  readonly REQUEST: string;
  readonly REQUEST_TIMEOUT: string;
  readonly REQUEST_QUEUE_SIZE: string;
}

/**
 * Emits kafkajs's three network events for a client's requests. Requests are sent immediately, so
 * `pendingDuration` is always 0, and the queue size is the number of requests in flight.
 */
export function networkEvents(instrumentation: () => Instrumentation<NetworkEvents>): RequestObserver {
  return {
    onAnswer({ sentAtMs, clientId, ...request }, durationMs, sizeBytes) {
      const { events } = instrumentation();
      instrumentation().emit(events.REQUEST, {
        ...request,
        clientId: clientId ?? '',
        createdAt: sentAtMs,
        sentAt: sentAtMs,
        pendingDuration: 0,
        duration: durationMs,
        size: sizeBytes,
      });
    },
    onTimeout({ sentAtMs, clientId, ...request }) {
      const { events } = instrumentation();
      instrumentation().emit(events.REQUEST_TIMEOUT, {
        ...request,
        clientId: clientId ?? '',
        createdAt: sentAtMs,
        sentAt: sentAtMs,
        pendingDuration: 0,
      });
    },
    onQueueSize(broker, clientId, queueSize) {
      const { events } = instrumentation();
      instrumentation().emit(events.REQUEST_QUEUE_SIZE, { broker, clientId: clientId ?? '', queueSize });
    },
  };
}
