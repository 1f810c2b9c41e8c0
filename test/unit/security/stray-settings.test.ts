import { strict as assert } from 'node:assert';
import { describe, test } from 'node:test';
import { parseAdminConfig } from '../../../src/clients/kafka/config/admin-config.ts';
import { loadBrokerConfig, readServerProperties } from '../../../src/kafka/config/broker-config.ts';
import { describeBroker } from '../../../src/kafka/config/describe-configs.ts';
import { parseProperties } from '../../../src/storage/properties.ts';
import { loadServerConfig } from '../../../src/zookeeper/server/config/config-file.ts';

const PEM = '-----BEGIN PRIVATE KEY-----\nMIIhush+1/a\nhush2\nhush3==\n-----END PRIVATE KEY-----';

for (const [name, lines] of Object.entries({
  'a PEM key': `ssl.keystore.key=${PEM}`,
  'a PEM key under a misspelled name': `ssl.keystore.kye=${PEM}`,
  'a token on its own line': 'ssl.key.password=\nhush.hush.hush',
  'a passphrase on its own line': 'ssl.key.password=\nhush "hush"\nhush "hush"',
})) {
  describe(`${name} without line continuations is not shown`, () => {
    const text = `${lines}\nno.such=1`;
    const check = (messages: readonly string[]) => {
      assert.doesNotMatch(messages.join('\n'), /hush/);
      assert.match(messages.join('\n'), /no\.such/);
    };

    test('by a client', () => {
      const given = parseProperties(`bootstrap.servers=a:1\n${text}`, 'f');
      const { notes } = parseAdminConfig(new Map(given.map(({ key, value }) => [key, value])));
      check(notes.map((note) => note.text));
      assert.match(notes[0]?.text ?? '', /^The text after ssl\.key\S+ is not a setting/);
    });

    test('by a broker, in warnings or DescribeConfigs', () => {
      const { config, warnings } = loadBrokerConfig(
        readServerProperties(Buffer.from(`zookeeper.connect=z\n${text}`), 'f'),
      );
      check(warnings);
      const options = { keys: null, includeSynonyms: false, includeDocumentation: false };
      check(describeBroker(config, options).map((entry) => entry.name));
    });

    test('by ZooKeeper', () => {
      const disk = { readFile: () => Buffer.from(`dataDir=/zk\n${text}`) };
      check(loadServerConfig(disk, 'zoo.cfg', new Map()).warnings);
    });
  });
}
