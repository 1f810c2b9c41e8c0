import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { connectZooKeeper } from '../../../src/clients/zookeeper/index.ts';
import { startCluster } from '../../../src/testkit/index.ts';
import { ConsoleCaller } from '../../support/console.ts';

const ONLY_SHOP = [{ perms: 31, id: { scheme: 'digest', id: 'shop:digest' } }];

describe("an application's znodes in a test cluster", { timeout: 60_000 }, () => {
  for (const zookeeper of [1, 3])
    it(`have the root to themselves with brokers: 0 and zookeeper: ${zookeeper}`, async () => {
      await using cluster = await startCluster({ brokers: 0, zookeeper, logLevel: 'silent' });
      for (const renew of [() => cluster.clean(), () => cluster.reset()]) {
        await cluster.znode('/brokers/ids/a').write('a');
        await cluster.advance('1 min');
        await cluster.zookeeper(1).kill();
        await renew();
        assert.deepEqual(await cluster.znode('/').children(), ['zookeeper']);
      }
      assert.throws(() => cluster.bootstrapServers, /only ZooKeeper/);
    });

  it('appear in the console with brokers: 0', async () => {
    await using cluster = await startCluster({ brokers: 0, console: true });
    await cluster.znode('/shop/a').write('a');
    assert.equal(
      (await new ConsoleCaller(cluster.consoleUrl).call('znodeChildren', { path: '/shop' })).total,
      1,
    );
  });

  it('are restored with their ACLs, although these exclude other clients', async () => {
    await using cluster = await startCluster({ brokers: 0 });
    const client = await cluster.zookeeperClient();
    await client.addAuth('digest', 'shop:secret');
    const acl = [{ perms: 31, id: { scheme: 'auth', id: '' } }];
    for (const path of ['/changed', '/deleted']) await client.create(path, 'a', { acl });
    const stored = (await client.getACL('/changed')).acl;
    await cluster.setBaseline();
    await client.create('/changed/child', 'b', { acl });
    await client.setData('/changed', 'b');
    await client.setACL('/changed', [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }]);
    await client.delete('/deleted');
    await cluster.clean();
    for (const path of ['/changed', '/deleted']) {
      const { data, stat } = await client.getData(path);
      assert.deepEqual([String(data), stat.numChildren, (await client.getACL(path)).acl], ['a', 0, stored]);
    }
  });

  for (const brokers of [0, 1])
    it(`include the data and ACL of the root, with brokers: ${brokers}`, async () => {
      await using cluster = await startCluster({ brokers });
      await using client = await connectZooKeeper({ connectString: cluster.zookeeperConnect });
      await cluster.clean();
      const { acl, stat } = await client.getACL('/');
      assert.deepEqual([stat.version, stat.aversion], [0, 0]);
      for (const expected of ['', 'baseline']) {
        await client.setData('/', 'changed');
        await client.setACL('/', ONLY_SHOP);
        await cluster.clean();
        assert.deepEqual([await cluster.znode('/').read(), (await client.getACL('/')).acl], [expected, acl]);
        await client.setData('/', 'baseline');
        await cluster.setBaseline();
      }
    });

  it('survive cleaning with keepProtectedZnodes if an ACL protects them', async () => {
    await using cluster = await startCluster({ brokers: 0, keepProtectedZnodes: true });
    await (await cluster.zookeeperClient()).create('/shop', 'a', { acl: ONLY_SHOP });
    await cluster.znode('/open').write('a');
    await cluster.clean();
    assert.deepEqual(await cluster.znode('/').children(), ['shop', 'zookeeper']);
    await cluster.setBaseline();
    await cluster.znode('/shop').write('b');
    await cluster.clean();
    assert.equal(await cluster.znode('/shop').read(), 'b');
  });

  it('are open to the test kit whatever their ACL, but not to its clients', async () => {
    await using cluster = await startCluster({ brokers: 0 });
    const client = await cluster.zookeeperClient();
    await client.create('/shop', 'a', { acl: ONLY_SHOP });
    await assert.rejects(client.getData('/shop'), { code: 'NOAUTH' });
    cluster.faults.onZooKeeper({ operation: 'auth' }).disconnect();
    const shop = cluster.znode('/shop');
    assert.equal(await shop.read(), 'a');
    await shop.shouldHave('a');
    await cluster.znode('/shop/child').write('b');
    await shop.shouldHaveChildren(['child']);
    await shop.delete();
    await shop.shouldBeGone();
  });

  it('are refused with the reason if the test has its own super user', async () => {
    const zookeeperConfig = { 'DigestAuthenticationProvider.superDigest': 'super:digest' };
    await using cluster = await startCluster({ brokers: 0, zookeeperConfig });
    await (await cluster.zookeeperClient()).create('/shop', 'a', { acl: ONLY_SHOP });
    await assert.rejects(cluster.znode('/shop').shouldHave('a'), {
      code: 'NOAUTH',
      message: /DigestAuthenticationProvider/,
    });
  });

  it('are cleaned without digest authentication too', async () => {
    await using cluster = await startCluster({
      brokers: 0,
      zookeeperConfig: { 'DigestAuthenticationProvider.enabled': false },
    });
    await cluster.znode('/shop').write('a');
    await cluster.clean();
    assert.equal(await cluster.znode('/shop').exists(), false);
  });

  it("are cleaned below the brokers' top-level znodes", async () => {
    await using cluster = await startCluster({ topics: { orders: 1 } });
    const parents = ['/admin', '/brokers', '/cluster', '/config', '/consumers', '/feature'];
    const survey = () =>
      Promise.all(
        ['/', ...parents].flatMap((path) => [cluster.znode(path).children(), cluster.znode(path).read()]),
      );
    const before = await survey();
    for (const parent of [...parents, '/migration']) await cluster.znode(`${parent}/shop/a`).write('a');
    await cluster.znode('/config').write('a');
    await cluster.clean();
    assert.deepEqual(await survey(), before);
    await cluster.znode('/config/shop/currency').write('EUR');
    await cluster.setBaseline();
    await cluster.znode('/config/shop').delete();
    await cluster.clean();
    assert.equal(await cluster.znode('/config/shop/currency').read(), 'EUR');
  });
});
