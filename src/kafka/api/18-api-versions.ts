import { ErrorCode } from '../../wire/kafka/errors.ts';
import { ApiVersionsRequest, ApiVersionsResponse } from '../../wire/kafka/messages/18-api-versions.ts';
import type { Draft, Infer } from '../../wire/kafka/schema/index.ts';
import type { FinalizedFeatures } from './common/finalized-features.ts';
import { type ConnectionInfo, type Handler, handler } from './common/handler.ts';

/** The version ranges that the handler table supports. */
export interface ServedVersions {
  versions(): Iterable<{ apiKey: number; minVersion: number; maxVersion: number }>;
}

const MAX_VERSION = 4;
/** No feature in ZooKeeper mode has a higher minimum level. */
const MIN_LEVEL = 1;
/** Valid client software names and versions (KIP-511). */
const SOFTWARE_NAME = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

/**
 * Builds an ApiVersions response. Also used for unauthenticated connections, whose requests reach no handler.
 */
export type ApiVersionsResponder = (
  request: Infer<typeof ApiVersionsRequest>,
  apiVersion: number,
  connection: ConnectionInfo,
) => Draft<typeof ApiVersionsResponse>;

export function apiVersionsResponder(
  served: ServedVersions,
  features: () => FinalizedFeatures,
): ApiVersionsResponder {
  return ({ clientSoftwareName: name, clientSoftwareVersion: version }, apiVersion, connection) => {
    if (apiVersion >= 3) {
      if (!SOFTWARE_NAME.test(name) || !SOFTWARE_NAME.test(version)) {
        return { errorCode: ErrorCode.INVALID_REQUEST, apiKeys: [] };
      }
      connection.clientSoftware = { name, version };
    }
    const { epoch, levels, isKafka4 = false } = features();
    // Clients that use an older version may reject a minimum of 0 (KAFKA-17492).
    const supported = isKafka4 && apiVersion >= 4 ? [...levels] : [];
    return {
      errorCode: ErrorCode.NONE,
      apiKeys: [...served.versions()],
      supportedFeatures: supported.map(([feature, level]) => ({
        name: feature,
        minVersion: 0,
        maxVersion: level,
      })),
      finalizedFeaturesEpoch: epoch,
      finalizedFeatures: Array.from(levels, ([feature, level]) => ({
        name: feature,
        minVersionLevel: isKafka4 ? level : MIN_LEVEL,
        maxVersionLevel: level,
      })),
    };
  };
}

/** ApiVersions: lists the APIs in the handler table. */
export function apiVersionsHandler(respond: ApiVersionsResponder): Handler {
  return handler({
    request: ApiVersionsRequest,
    response: ApiVersionsResponse,
    versions: [0, MAX_VERSION],
    handle: (request, { apiVersion, connection }) => respond(request, apiVersion, connection),
  });
}

export function servesApiVersions(version: number): boolean {
  return version >= 0 && version <= MAX_VERSION;
}

/**
 * The response to an unsupported version. It uses the version 0 format and lists only this API, so that any
 * client can read it and retry (KIP-511).
 */
export function unsupportedApiVersions(): Draft<typeof ApiVersionsResponse> {
  return {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: [{ apiKey: ApiVersionsRequest.key ?? 0, minVersion: 0, maxVersion: MAX_VERSION }],
  };
}
