import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unlistedGroupsWarning } from '../../../../src/clients/kafka/admin/unlisted-groups.ts';
import { DISCONNECTED } from '../../../support/kafka/manual/manual-brokers.ts';

describe('the warning about unlisted groups', () => {
  const after = (error: Error) =>
    unlistedGroupsWarning({ listTopics: () => Promise.reject(error) } as never, {});

  it('is omitted if the topics cannot be listed', async () =>
    assert.equal(await after(DISCONNECTED), undefined));

  it('does not hide an abort', () => assert.rejects(after(new Error('aborted')), /aborted/));
});
