import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { inspect } from 'node:util';
import { loadBrokerConfig, readServerProperties } from '../../../src/kafka/config/broker-config.ts';
import { parseSettingsFile } from '../../../src/security/stray-settings.ts';
import { parsePropertiesFile } from '../../../src/storage/properties.ts';
import { loadServerConfig } from '../../../src/zookeeper/server/config/config-file.ts';

const hasNoSecret = (error: unknown) => /\[hidden\]/i.test(String(error)) && !/hush/i.test(inspect(error));

describe('a secret after a stray backslash', () => {
  it("is in none of the broker's errors", () => {
    for (const line of ['num.partitions=3', 'listeners=PLAINTEXT://:1', 'log.cleanup.policy=delete,']) {
      const content = Buffer.from(`zookeeper.connect=z\n${line}\\\nssl.key.password=hush,hush`);
      assert.throws(() => loadBrokerConfig(readServerProperties(content, 'f')), hasNoSecret);
    }
  });

  it("is in none of ZooKeeper's errors", () => {
    for (const line of ['tickTime=2000', 'server.1=a:1:2']) {
      const content = Buffer.from(`dataDir=/d\r\n${line}\\\r\n#ssl.keyStore.password: hush`);
      assert.throws(() => loadServerConfig({ readFile: () => content }, '/zoo.cfg'), hasNoSecret);
    }
  });

  it('is not confused with an intended continuation', () => {
    const content = Buffer.from(
      'sasl.jaas.config=M required \\\n ssl.truststore.password="a";\na=/b/\\\n server.key\nc=d\\\\\nssl.key.password=e',
    );
    assert.deepEqual(parseSettingsFile(content, 'f'), parsePropertiesFile(content, 'f'));
  });
});
