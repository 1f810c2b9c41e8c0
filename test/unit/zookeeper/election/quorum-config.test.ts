import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  addressClash,
  formatPeer,
  keepsQuorumAddress,
  parsePeer,
  serverIdOf,
} from '../../../../src/zookeeper/election/peer-spec.ts';
import { parseQuorumConfig } from '../../../../src/zookeeper/election/quorum-config.ts';
import { configOf } from '../../../support/zookeeper/election-net.ts';

describe('A quorum configuration', () => {
  for (const [text, message] of [
    ['server.-1=a:1:2', /no server id/],
    ['server.1=a:1', /invalid format/],
    ['server.1=a:1:2:observer:3', /invalid format/],
    ['server.1=a:1:2;a:3:4', /invalid format/],
    ['server.1=a b:1:2', /where a host should be/],
    ['server.1=a:x:2', /where a port should be/],
    ['version=1x', /not a valid version/],
    ['version=20000000000000', /not a valid version/],
    ['server.1=a:1:2\nweight.1=1', /in no group/],
  ] as const) {
    it(`is refused with ${JSON.stringify(text)}`, () => {
      assert.throws(() => parseQuorumConfig(text, 'test'), { name: 'QuorumConfigError', message });
    });
  }

  it('accepts the highest server id and port', () => {
    const text = 'server.255=a:1:65535:participant\nversion=0';
    assert.equal(parseQuorumConfig(text, 'test').toText(), text);
  });

  it('does not take the Kerberos settings for servers', () => {
    for (const key of ['server.principal', 'server.realm']) assert.equal(serverIdOf(key), undefined);
  });

  it('keeps the order of addresses on the same host', () => {
    assert.equal(formatPeer(parsePeer(1, 'b:1:2|a:5:6|a:3:4')), 'a:5:6|a:3:4|b:1:2:participant');
  });

  it("lists up to 12 servers in the order of Java's HashMap with 16 buckets", () => {
    const others = [2, 3, 4, 5, 6, 7, 8, 9, 10, 11];
    assert.deepEqual([...configOf([17, 1, ...others]).members.keys()], [1, 17, ...others]);
  });

  it('does not count the weight of an observer toward a quorum', () => {
    assert.equal(configOf([1], [2], ['group.1=1:2', 'weight.2=5']).containsQuorum(new Set([2])), false);
  });

  it("finds a client address that is another server's quorum address", () => {
    assert.equal(addressClash(parsePeer(1, 'a:1:2;a:3'), parsePeer(2, 'a:3:4')), 'a:3');
  });

  it('has no earlier quorum address for a new member', () => {
    assert.equal(keepsQuorumAddress(parsePeer(1, 'a:1:2'), undefined), false);
  });
});
