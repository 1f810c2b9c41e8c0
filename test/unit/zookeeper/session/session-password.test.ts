import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sessionPassword } from '../../../../src/zookeeper/session/session-password.ts';

describe('A session password', () => {
  it('has 16 bytes, which depend on the session id and on the secret', () => {
    const passwords = [1n, 2n].flatMap((id) =>
      [undefined, 'a', 'b'].map((secret) => sessionPassword(id, secret)),
    );
    assert.ok(passwords.every(({ length }) => length === 16));
    assert.equal(new Set(passwords.map((password) => password.toString('hex'))).size, 6);
  });
});
