import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { byAccess, may, mayOnSome } from '../../../../src/kafka/authorizer/access.ts';
import { AclAuthorizer } from '../../../../src/kafka/authorizer/acl-authorizer.ts';
import { AclTable, PatternAcls } from '../../../../src/kafka/authorizer/acl-table.ts';
import { ACL_AUTHORIZER } from '../../../../src/kafka/config/authorizer-config.ts';
import { loadBrokerConfig } from '../../../../src/kafka/config/broker-config.ts';
import type { AclEntry, PatternType } from '../../../../src/wire/kafka/acl.ts';
import { ApiKey } from '../../../../src/wire/kafka/apis.ts';

function bed({ allowsWithoutAcls = false, levels = ['debug', 'info'] } = {}) {
  const lines: string[] = [];
  const { env } = new Simulation({ seed: 1 }).host('broker');
  const write =
    (level: string) =>
    (text: string, fields: object = {}) =>
      void lines.push([level, text, ...Object.values(fields)].join(' '));
  const log = {
    trace: write('trace'),
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
    child: () => env.log,
    isEnabled: (level: string) => levels.includes(level),
  };
  const table = new AclTable();
  const authorizer = new AclAuthorizer({ clock: env.clock, log }, table, {
    superUsers: new Set(['User:root']),
    allowsWithoutAcls,
  });
  return {
    lines,
    table,
    set(resourceName: string, patternType: PatternType, ...entries: Partial<AclEntry>[]) {
      const usual = {
        principal: 'User:ann',
        host: '*',
        operation: 'WRITE',
        permissionType: 'ALLOW',
      } as const;
      const pattern = { resourceType: 'TOPIC', resourceName, patternType } as const;
      table.set(
        new PatternAcls(
          pattern,
          entries.map((entry) => ({ ...usual, ...entry })),
          false,
        ),
      );
    },
    as: (user: string, clientHost = '10.0.0.1') => ({
      apiKey: 0,
      connection: { principal: `User:${user}`, clientHost },
      authorizer,
    }),
  };
}

describe('the authorizer', () => {
  it('allows everyone on resources without ACLs if configured to, and not on resources with ACLs', () => {
    const { set, as } = bed({ allowsWithoutAcls: true });
    set('or', 'PREFIXED', { operation: 'READ' });
    const writes = (user: string) =>
      ['orders', 'o', 'other'].map((topic) => may(as(user), 'WRITE', 'TOPIC', topic));
    assert.deepEqual(writes('bob'), [false, true, true]);
    assert.equal(mayOnSome(as('bob'), 'WRITE', 'TOPIC'), true);
    set('*', 'LITERAL', { principal: 'User:*', permissionType: 'DENY', operation: 'ALL' });
    assert.deepEqual(writes('bob'), [false, false, false]);
    assert.equal(mayOnSome(as('bob'), 'WRITE', 'TOPIC'), false);
    assert.deepEqual(writes('root'), [true, true, true]);
  });

  it('forgets a prefix, and keeps another of the same length', () => {
    const { set, as } = bed();
    set('aa', 'PREFIXED', {});
    set('bb', 'PREFIXED', {});
    set('aa', 'PREFIXED');
    assert.deepEqual(
      ['aa1', 'bb1'].map((topic) => may(as('ann'), 'WRITE', 'TOPIC', topic)),
      [false, true],
    );
    set('bb', 'PREFIXED', { principal: 'User:bob' });
    assert.deepEqual(
      ['ann', 'bob'].map((user) => mayOnSome(as(user), 'WRITE', 'TOPIC')),
      [false, true],
    );
  });

  for (const [seen, written] of [
    ['::1', '0:0:0:0:0:0:0:1'],
    ['2001:db8::', '2001:db8:0:0:0:0:0:0'],
    ['fe80::1:2%eth0', 'fe80:0:0:0:0:0:1:2%eth0'],
    ['1:2:3:4:5:6:7:8', '1:2:3:4:5:6:7:8'],
  ] as const) {
    it(`knows ${seen} as Java writes it`, () => {
      const { set, as } = bed();
      set('orders', 'LITERAL', { host: written });
      assert.deepEqual(
        [seen, '::2'].map((host) => may(as('ann', host), 'WRITE', 'TOPIC', 'orders')),
        [true, false],
      );
    });
  }

  for (const [operation, request, level] of [
    ['DELETE', 'DeleteTopics', 'info'],
    ['ALTER', 'CreatePartitions', 'info'],
    ['ALTER_CONFIGS', 'AlterConfigs', 'info'],
    ['DELETE', 'DeleteRecords', 'debug'],
    ['ALTER', 'WriteTxnMarkers', 'debug'],
  ] as const)
    it(`logs an allowed ${request} at ${level}`, () => {
      const { as, lines } = bed();
      may({ ...as('root'), apiKey: ApiKey[request] }, operation, 'TOPIC', 'orders');
      assert.match(lines.join(), new RegExp(`^${level} allowed .* User:root .* orders ${request}$`));
    });

  it('logs allowed operations at debug, and a few denials of each kind at info', () => {
    const { set, as, lines } = bed();
    set('orders', 'LITERAL', {});
    may(as('ann'), 'WRITE', 'TOPIC', 'orders');
    may(as('bob'), 'DESCRIBE', 'TOPIC', 'orders', 'allowed');
    for (let count = 0; count < 100; count++) may(as('bob'), 'WRITE', 'TOPIC', 'orders');
    may(as('cy'), 'READ', 'GROUP', 'g');
    assert.deepEqual(lines, [
      'debug allowed Write on Topic User:ann 10.0.0.1 orders Produce',
      ...new Array(10).fill('info denied Write on Topic User:bob 10.0.0.1 orders Produce'),
      'info denied Read on Group User:cy 10.0.0.1 g Produce',
    ]);
  });
});

describe('a decision to write to the topic orders, or to some topic', () => {
  const DENY = { permissionType: 'DENY' } as const;
  const OTHER_USERS = Array.from({ length: 9 }, (_, index) => ({ principal: `User:${index}` }));
  /** A name that ends with "…" is a prefix. */
  const CASES: [string, Record<string, Partial<AclEntry>[]>, boolean, boolean][] = [
    ['no ACL', {}, false, false],
    ['an ACL of the topic', { orders: [{}] }, true, true],
    ['an ACL of another topic', { other: [{}] }, false, true],
    ['the whole name as a prefix', { 'orders…': [{}] }, true, true],
    ['a longer prefix', { 'orders-eu…': [{}] }, false, true],
    ['the wildcard', { '*': [{}] }, true, true],
    ['the wildcard for another user', { '*': [{ principal: 'User:bob' }] }, false, false],
    ['all users and operations', { orders: [{ principal: 'User:*', operation: 'ALL' }] }, true, true],
    ['another operation', { orders: [{ operation: 'READ' }] }, false, false],
    ['another host', { orders: [{ host: '10.0.0.2' }] }, false, false],
    ['a denial beside it', { orders: [{}, DENY] }, false, false],
    ['a denial of all operations', { orders: [{}, { ...DENY, operation: 'ALL' }] }, false, false],
    ['a denial of another operation', { orders: [{}, { ...DENY, operation: 'READ' }] }, true, true],
    ['a denied prefix', { orders: [{}], 'or…': [DENY] }, false, false],
    ['a denied wildcard', { orders: [{}], '*': [DENY] }, false, false],
    ['a denial below an allowed prefix', { orders: [DENY], 'or…': [{}] }, false, true],
    ['the wildcard, and a denied prefix that is an asterisk', { '*': [{}], '*…': [DENY] }, true, true],
  ];

  for (const [name, acls, ...expected] of CASES) {
    it(`is ${expected.join(' and ')} with ${name}, among few and many entries`, () => {
      for (const others of [[], OTHER_USERS]) {
        const { set, as } = bed();
        for (const [key, entries] of Object.entries(acls))
          set(key.replace('…', ''), key.endsWith('…') ? 'PREFIXED' : 'LITERAL', ...entries, ...others);
        const decide = (user: string) => [
          may(as(user), 'WRITE', 'TOPIC', 'orders'),
          mayOnSome(as(user), 'WRITE', 'TOPIC'),
        ];
        assert.deepEqual(decide('ann'), expected);
        assert.deepEqual(decide('root'), [true, true]);
      }
    });
  }
});

describe('the authorizer, in special cases', () => {
  it('implies Describe from an allowed Write, but nothing from a denied one', () => {
    const { set, as } = bed();
    set('allowed', 'LITERAL', {});
    set('denied', 'LITERAL', { permissionType: 'DENY' });
    assert.deepEqual(byAccess(as('ann'), ['DESCRIBE', 'TOPIC'], ['denied', 'allowed'], String), {
      allowed: ['allowed'],
      denied: ['denied'],
    });
  });

  it('denies a resource whose znode is unreadable, despite the wildcard', () => {
    const { set, as, table } = bed();
    set('*', 'LITERAL', {});
    table.set(
      new PatternAcls({ resourceType: 'TOPIC', resourceName: 'orders', patternType: 'LITERAL' }, [], true),
    );
    assert.equal(may(as('ann'), 'WRITE', 'TOPIC', 'orders'), false);
  });

  it('allows some topic until the last ACL is removed', () => {
    const { set, as } = bed();
    set('a', 'LITERAL', {});
    set('b', 'LITERAL', {});
    set('a', 'LITERAL');
    assert.equal(mayOnSome(as('ann'), 'WRITE', 'TOPIC'), true);
    set('b', 'LITERAL');
    assert.equal(mayOnSome(as('ann'), 'WRITE', 'TOPIC'), false);
  });

  it('keeps no index entry for removed ACLs, and counts each change', (t) => {
    const { set, table } = bed();
    set('aa', 'PREFIXED', {});
    const granting = table.granting('TOPIC', 'User:ann', 'WRITE');
    set('aa', 'PREFIXED');
    assert.notEqual(table.granting('TOPIC', 'User:ann', 'WRITE'), granting);
    const slice = t.mock.fn(() => 'aa');
    table.prefixesOf('TOPIC', { length: 3, slice } as unknown as string);
    assert.deepEqual([slice.mock.callCount(), table.revision], [0, 2]);
  });

  it('logs the decision whether a principal may use any resource of a type', () => {
    const { as, lines } = bed();
    for (const user of ['root', 'ann']) mayOnSome(as(user), 'WRITE', 'TOPIC');
    assert.deepEqual(lines, [
      'debug allowed Write on Topic User:root 10.0.0.1 (any) Produce',
      'info denied Write on Topic User:ann 10.0.0.1 (any) Produce',
    ]);
  });

  it('treats a resource whose ACLs were removed as one without ACLs', () => {
    const { set, as } = bed({ allowsWithoutAcls: true });
    set('orders', 'LITERAL', {});
    set('orders', 'LITERAL');
    assert.equal(may(as('bob'), 'WRITE', 'TOPIC', 'orders'), true);
  });

  for (const [audit, levels, expected] of [
    ['none', ['debug', 'info'], []],
    ['allowed', ['debug', 'info'], ['allowed']],
    ['both', ['info'], ['denied']],
  ] as const) {
    it(`logs [${expected}] for the audit mode ${audit} at level ${levels[0]}`, () => {
      const { as, lines } = bed({ levels: [...levels] });
      for (const user of ['root', 'ann']) may(as(user), 'WRITE', 'TOPIC', 'orders', audit);
      assert.deepEqual(
        lines.map((line) => line.split(' ')[1]),
        expected,
      );
    });
  }
});

describe('the settings of the authorizer', () => {
  const load = (settings: Readonly<Record<string, string>>) => {
    const all = { 'zookeeper.connect': 'zk:2181', 'authorizer.class.name': ACL_AUTHORIZER, ...settings };
    return loadBrokerConfig(Object.entries(all).map(([key, value]) => ({ key, value, where: 'here' })));
  };

  for (const [key, value, message] of [
    [
      'authorizer.class.name',
      'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      /KRaft.*use kafka\.security/,
    ],
    ['authorizer.class.name', 'com.example.Mine', /com\.example\.Mine: Java classes.*use kafka\.security/],
    ['super.users', 'User:a;b', /such as User:b/],
    ['allow.everyone.if.no.acl.found', 'yes', /=yes: must be true or false/],
    ['authorizer.zookeeper.url', 'other:2181', /separate ZooKeeper/],
  ] as const) {
    it(`stop the start for ${key}=${value}`, () => {
      assert.throws(() => load({ [key]: value }), { name: 'ConfigError', message });
    });
  }

  it('are warned of where they cannot be meant', () => {
    const good = { 'super.users': ' User:CN=a,O=b; User:c;', 'allow.everyone.if.no.acl.found': 'TRUE ' };
    assert.deepEqual(load(good).warnings, []);
    assert.match(load({ 'super.users': 'User:a,User:b' }).warnings.join(), /semicolons/);
    assert.match(load({ 'super.user': 'User:a' }).warnings.join(), /did you mean super\.users/);
    assert.match(
      load({ ...good, 'authorizer.class.name': '' }).warnings.join(),
      /all operations are allowed/,
    );
  });
});
