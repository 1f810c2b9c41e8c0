import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accessHandlers } from '../../../src/console/server/areas/access.ts';

for (const call of ['setPassword', 'deleteCredential'] as const)
  test(`the console's ${call} reaches the brokers only for a user that start --secure does not manage`, async () => {
    const altered: string[] = [];
    const alterUserScramCredentials = ([{ user }]: [{ user: string }]) => altered.push(user);
    const clusters = { admin: () => ({ alterUserScramCredentials }) };
    const handlers = accessHandlers({ clusters, options: { managedUsers: ['admin'] } } as never);
    const change = async (user: string) => handlers[call]({ user } as never, new AbortController().signal);
    await assert.rejects(change('admin'), { code: 'MANAGED_USER' });
    await change('ann');
    assert.deepEqual(altered, ['ann']);
  });
