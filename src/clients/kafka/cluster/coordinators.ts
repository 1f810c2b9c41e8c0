import { ErrorCode } from '../../../wire/kafka/errors.ts';
import {
  FindCoordinatorRequest,
  FindCoordinatorResponse,
} from '../../../wire/kafka/messages/10-find-coordinator.ts';
import type { Draft, Infer } from '../../../wire/kafka/schema/index.ts';
import { BrokerError } from '../common/kafka-error.ts';
import type { BrokerNode } from './cluster-metadata.ts';
import { asSubject } from './wait-causes.ts';
import type { Waits } from './waits.ts';

export type CoordinatorType = 'group' | 'transaction' | 'share';

const COORDINATOR_KEY_TYPES: Readonly<Record<CoordinatorType, number>> = {
  group: 0,
  transaction: 1,
  share: 2,
};

/** Errors which mean that the broker is not, or no longer, the coordinator of the key. */
const COORDINATOR_MOVED: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
]);

const API = { request: FindCoordinatorRequest, response: FindCoordinatorResponse };

export interface CoordinatorKey {
  readonly coordinator: CoordinatorType;
  readonly key: string;
}

interface CoordinatorsOptions {
  readonly waits: Waits;
  readonly brokerOf: (nodeId: number) => BrokerNode | undefined;
  readonly addBroker: (node: BrokerNode) => void;
  /** Sends the lookup to any broker. */
  readonly request: (
    messages: typeof API,
    body: (version: number) => Draft<typeof FindCoordinatorRequest>,
    versions: { readonly min: number; readonly max: number },
  ) => Promise<Infer<typeof FindCoordinatorResponse>>;
}

export function coordinatorName({ coordinator, key }: CoordinatorKey): string {
  return `the ${coordinator} coordinator of ${key}`;
}

/** Looks up and caches the coordinators of groups, transactions and share partitions. */
export class Coordinators {
  private readonly options: CoordinatorsOptions;
  /** Broker ids by {@link coordinatorName}. */
  private readonly known = new Map<string, number>();

  constructor(options: CoordinatorsOptions) {
    this.options = options;
  }

  /** Rejects with a {@link BrokerError}. */
  async find(target: CoordinatorKey): Promise<number> {
    const { waits, brokerOf, addBroker, request } = this.options;
    const name = coordinatorName(target);
    const known = this.known.get(name);
    // A broker that has left the metadata no longer coordinates anything.
    if (known !== undefined && brokerOf(known) !== undefined) return known;
    const { coordinator, key } = target;
    const keyType = COORDINATOR_KEY_TYPES[coordinator];
    const response = await request(
      API,
      (version) => {
        if (version >= 4) return { keyType, coordinatorKeys: [key] };
        return version >= 1 ? { key, keyType } : { key };
      },
      { min: coordinator === 'group' ? 0 : 1, max: FindCoordinatorRequest.versions.max },
    );
    const { errorCode, errorMessage, nodeId, host, port } = response.coordinators[0] ?? response;
    if (errorCode !== ErrorCode.NONE) {
      const error = new BrokerError(errorCode, name, errorMessage);
      if (error.retriable) waits.failed(error);
      throw error;
    }
    waits.brokersListed(1);
    waits.ended(asSubject(name));
    // The coordinator may be missing from older metadata, or have another address there.
    const node = brokerOf(nodeId);
    if (node?.host !== host || node.port !== port)
      addBroker({ id: nodeId, host, port, rack: node?.rack ?? null });
    this.known.set(name, nodeId);
    return nodeId;
  }

  forget(target: CoordinatorKey): void {
    this.known.delete(coordinatorName(target));
  }

  /** Returns whether the error code shows that the coordinator has moved. */
  forgetIfMoved(target: CoordinatorKey, errorCode: number): boolean {
    if (!COORDINATOR_MOVED.has(errorCode)) return false;
    this.forget(target);
    return true;
  }
}
