import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { ResourceType } from './config-rules.ts';

export interface AppliedConfigs {
  /** Resolves when this broker has applied the configuration changes that it has written to ZooKeeper. */
  readonly configsApplied: () => Promise<void>;
}

interface Alteration {
  readonly validateOnly: boolean;
  readonly resources: readonly {
    readonly resourceType: number;
    readonly configs: readonly { readonly name: string }[];
  }[];
}

/** Delays the response to a configuration change until the client's next request sees the change. */
export async function awaitApplied(
  { configsApplied }: AppliedConfigs,
  { resources, validateOnly }: Alteration,
  responses: readonly { readonly resourceType: number; readonly errorCode: number }[],
): Promise<void> {
  const isWritten = responses.some(
    ({ resourceType, errorCode }) =>
      errorCode === ErrorCode.NONE && resourceType !== ResourceType.brokerLogger,
  );
  // A change of the listeners can close the connection on which the response is due.
  const changesListeners = resources.some(({ configs }) => configs.some(({ name }) => name === 'listeners'));
  if (isWritten && !validateOnly && !changesListeners) await configsApplied();
}
