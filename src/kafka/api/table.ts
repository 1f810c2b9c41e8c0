import { assert } from '../../base/assert.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import { type ApiVersionsResponder, apiVersionsHandler, apiVersionsResponder } from './18-api-versions.ts';
import { type FinalizedFeatures, noFeatures } from './common/finalized-features.ts';
import type { Handler } from './common/handler.ts';

const API_KEYS = Object.values(ApiKey);

/**
 * Maps API keys to handlers. ApiVersions is always present and advertises the table's contents. Each handler
 * is created by a factory in a neighboring `NN-name.ts` file, which takes only the dependencies that it
 * needs.
 */
export class HandlerTable {
  /** @internal Excluded from the published declarations, because it would pull in the message schemas. */
  readonly apiVersions: ApiVersionsResponder;
  private readonly byKey = new Map<number, Handler>();

  constructor(handlers: Iterable<Handler>, features: () => FinalizedFeatures = () => noFeatures) {
    for (const handler of handlers) this.add(handler);
    this.apiVersions = apiVersionsResponder(this, features);
    this.add(apiVersionsHandler(this.apiVersions));
  }

  private add(handler: Handler): void {
    const key = handler.request.key;
    assert(
      key !== undefined && handler.response.key === key,
      `${handler.request.name} has no key of its own`,
    );
    assert(!this.byKey.has(key), `two handlers for ${handler.request.name}`);
    this.byKey.set(key, handler);
  }

  get(apiKey: number): Handler | undefined {
    return this.byKey.get(apiKey);
  }

  /** In ascending order of keys, as Apache lists them. */
  versions(): { apiKey: number; minVersion: number; maxVersion: number }[] {
    const served = [];
    for (const apiKey of API_KEYS) {
      const handler = this.byKey.get(apiKey);
      if (handler === undefined) continue;
      // Kafka 4 advertises the Produce versions that it has removed, or librdkafka would not compress (KAFKA-18659).
      const minVersion = apiKey === ApiKey.Produce ? 0 : handler.minVersion;
      served.push({ apiKey, minVersion, maxVersion: handler.maxVersion });
    }
    return served;
  }
}
