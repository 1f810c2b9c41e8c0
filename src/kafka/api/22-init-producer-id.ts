import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  InitProducerIdRequest,
  InitProducerIdResponse,
} from '../../wire/kafka/messages/22-init-producer-id.ts';
import { may, mayOnCluster, mayOnSome, type Requester } from '../authorizer/access.ts';
import type { TransactionCoordinator } from '../coordinator/transaction/transaction-coordinator.ts';
import { fencedAs } from './common/fenced-as.ts';
import { type Handler, handler } from './common/handler.ts';
import type { ProducerIdManager } from './common/producer-id-manager.ts';

/** From here on clients know that another producer has taken their place. */
const FENCED_VERSION = 4;

/** InitProducerId: an id for an idempotent producer; for a transactional one its own, in the next epoch. */
export function initProducerIdHandler(parts: {
  producerIds: Pick<ProducerIdManager, 'next'>;
  coordinator: Pick<TransactionCoordinator, 'init'>;
}): Handler {
  return handler({
    request: InitProducerIdRequest,
    response: InitProducerIdResponse,
    versions: [0, 5],
    async handle({ transactionalId, transactionTimeoutMs, producerId, producerEpoch }, context) {
      const denied = denial(context, transactionalId);
      if (denied !== undefined) return { throttleTimeMs: 0, errorCode: denied, producerEpoch: -1 };
      if ((producerId === -1n) !== (producerEpoch === -1))
        return { throttleTimeMs: 0, errorCode: ErrorCode.INVALID_REQUEST, producerEpoch: -1 };
      if (transactionalId === null) {
        return {
          throttleTimeMs: 0,
          errorCode: ErrorCode.NONE,
          producerId: await parts.producerIds.next(),
          producerEpoch: 0,
        };
      }
      const expected = producerId === -1n ? undefined : { producerId, producerEpoch };
      const { error, ...producer } = await parts.coordinator.init({
        transactionalId,
        timeoutMs: transactionTimeoutMs,
        expected,
      });
      return {
        throttleTimeMs: 0,
        errorCode: fencedAs(error, context.apiVersion >= FENCED_VERSION),
        ...producer,
      };
    },
  });
}

function denial(requester: Requester, transactionalId: string | null): ErrorCode | undefined {
  if (transactionalId !== null)
    return may(requester, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)
      ? undefined
      : ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  // Who may write to any topic may do so idempotently (KIP-679).
  if (mayOnCluster(requester, 'IDEMPOTENT_WRITE', 'allowed') || mayOnSome(requester, 'WRITE', 'TOPIC'))
    return undefined;
  return ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
}
