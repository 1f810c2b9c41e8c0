import { ErrorCode } from '../../wire/kafka/errors.ts';
import { ApiVersionsRequest, ApiVersionsResponse } from '../../wire/kafka/messages/18-api-versions.ts';
import type { Draft, Infer } from '../../wire/kafka/schema/index.ts';
import type { FinalizedFeatures } from './common/finalized-features.ts';
import { type ConnectionInfo, type Handler, handler } from './common/handler.ts';

/** What the table of handlers tells about itself. */
export interface ServedVersions {
  versions(): Iterable<{ apiKey: number; minVersion: number; maxVersion: number }>;
}

const MAX_VERSION = 4;
/** No feature of ZooKeeper mode begins above it. */
const MIN_LEVEL = 1;
/** Names of client software and their versions, as KIP-511 allows them. */
const SOFTWARE_NAME = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

/** Also for clients that have not logged in, whose requests reach no handler. */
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
    const { epoch, levels } = features();
    return {
      errorCode: ErrorCode.NONE,
      apiKeys: [...served.versions()],
      finalizedFeaturesEpoch: epoch,
      finalizedFeatures: Array.from(levels, ([feature, level]) => ({
        name: feature,
        minVersionLevel: MIN_LEVEL,
        maxVersionLevel: level,
      })),
    };
  };
}

/** ApiVersions: answered from the table of handlers. */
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
 * The answer to a version that is not served. It goes out in the version 0 format and lists this API alone, so
 * that any client can read it and try again (KIP-511).
 */
export function unsupportedApiVersions(): Draft<typeof ApiVersionsResponse> {
  return {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: [{ apiKey: ApiVersionsRequest.key ?? 0, minVersion: 0, maxVersion: MAX_VERSION }],
  };
}
