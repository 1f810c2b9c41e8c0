import { describe } from 'node:test';
import { checkMetaProperties } from '../../../../src/kafka/log/meta-properties.ts';
import { putFile } from '../../../support/kafka/log-bed.ts';
import { logEnv } from '../../../support/kafka/log-env.ts';
import { itEach, resultOrError } from '../../../support/kafka/rule-tables.ts';

describe('meta.properties', () => {
  itEach(
    (contents: string[]) => {
      const { disk } = logEnv();
      for (const [index, content] of contents.entries()) putFile(disk, `/${index}/meta.properties`, content);
      return resultOrError(() =>
        checkMetaProperties(disk, ['/0', '/1', '/2'], { clusterId: 'c', brokerId: undefined }),
      );
    },
    [
      [
        'gives the broker id that the directories agree on',
        ['broker.id=3', 'broker.id=3', 'cluster.id=c'],
        3,
      ],
      ['is refused with different broker ids', ['broker.id=3', 'broker.id=4'], 'MetaPropertiesError'],
      ['is refused with a broker id that is no number', ['broker.id=x'], 'MetaPropertiesError'],
      ['is refused from another cluster', ['cluster.id=d'], 'MetaPropertiesError'],
      ['is refused with an unknown version', ['version=2'], 'MetaPropertiesError'],
    ],
  );
});
