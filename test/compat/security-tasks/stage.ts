import assert from 'node:assert/strict';
import { type AdminOptions, createAdmin } from '../../../src/clients/kafka/index.ts';
import type { Applications } from './applications.ts';
import type { Services } from './services.ts';
import type { Site } from './site.ts';

/** What each task works on. */
export interface Stage {
  readonly site: Site;
  readonly services: Services;
  readonly applications: Applications;
  say(text: string): void;
}

/** Asserts that each bootstrap server refuses a new client that describes `orders`. */
export async function assertRefused(options: AdminOptions, code: RegExp): Promise<void> {
  for (const bootstrapServers of String(options.bootstrapServers).split(',')) {
    await using admin = createAdmin({ ...options, bootstrapServers, apiTimeoutMs: 30_000 });
    await assert.rejects(async () => await admin.describeTopics(['orders']), { code });
  }
}
