import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { MAX_ZNODE_BYTES } from '../../zk/port.ts';
import { encodeEntityConfig } from '../../zk/znodes/entity-config.ts';
import { type ApiError, apiError } from './api-error.ts';

/** Returns an error if the configuration is too large for its znode, otherwise null. */
export function configSizeError(configs: ReadonlyMap<string, string>): ApiError | null {
  const bytes = encodeEntityConfig(configs).length;
  if (bytes <= MAX_ZNODE_BYTES) return null;
  return apiError(
    ErrorCode.INVALID_CONFIG,
    `A configuration of ${bytes} bytes does not fit into a znode of ${MAX_ZNODE_BYTES}: shorten its values.`,
  );
}
