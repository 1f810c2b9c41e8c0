import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { repositoryPath } from '../../support/paths.ts';

/** Each term, and the synonyms that it replaces. */
const ENGLISH = {
  quorum: /\bmajority\b/i,
  znode: /\b(ephemeral|persistent|sequential) nodes?\b/i,
  record: /\bmessages\b/i,
  lag: /\bbacklog\b/i,
  follower: /\b(slave|secondary)\b/i,
  'high watermark': /\bhigh.water mark\b/i,
};

const CHINESE = {
  Leader: /领导者|主副本|\bleader\b/,
  Follower: /跟随者|追随者|\bfollower\b/,
  Observer: /观察者|\bobserver\b/,
  Broker: /代理|\bbroker\b/,
  Znode: /\bznode\b/,
  临时节点: /临时 Znode/,
  Schema: /\bschema\b/,
  epoch: /纪元|任期|\bEpoch\b/,
  控制器: /\bcontroller\b/i,
  协调器: /协调者|\bcoordinator\b/i,
  偏移量: /位移|位点/,
  再平衡: /再均衡|重平衡/,
  消息: /记录(?!器)/,
  消费组: /消费者组/,
  积压: /滞后|堆积/,
  多数派: /(?<!KRaft )仲裁|法定人数/,
  持有者: /所有者|拥有者/,
  首选: /优先 ?(Leader|副本)/,
  日志段: /分段/,
  压实: /日志压缩/,
};

const HAN = /\p{Script=Han}/u;
const PAGE = repositoryPath('src/console/page');

/** The string literals of the files that have translations, without placeholders, paths, flags and comparisons. */
const phrases = readdirSync(PAGE, { recursive: true, encoding: 'utf8' })
  .filter((file) => /\.tsx?$/.test(file))
  .map((file) => readFileSync(join(PAGE, file), 'utf8'))
  .filter((source) => HAN.test(source))
  .flatMap((source) => source.replace(/\$\{[^{}\p{Script=Han}]*\}/gu, '').match(/(['"`]).*?\1/g) ?? [])
  .map((phrase) => phrase.replace(/[/.-][a-z]\w*|=== '\w+'/g, ''));

function synonymsIn(texts: string[], terms: Record<string, RegExp>): string[] {
  assert.ok(texts.length > 500, `only ${texts.length} phrases were found`);
  return Object.entries(terms).flatMap(([term, synonyms]) =>
    texts.filter((text) => synonyms.test(text)).map((text) => `use "${term}" in ${text}`),
  );
}

describe('the console and the lab use one term for each concept', () => {
  it('in English', () => {
    const english = phrases.filter((phrase) => !HAN.test(phrase) && phrase.includes(' '));
    assert.deepEqual(synonymsIn(english, ENGLISH), []);
  });

  it('in Chinese', () => {
    // A lesson may follow a term with the tutorials' word for it, in parentheses.
    const withoutAliases = phrases.map((phrase) => phrase.replace(/（也称\p{Script=Han}+）/gu, ''));
    const chinese = withoutAliases.filter((phrase) => HAN.test(phrase));
    assert.deepEqual(synonymsIn(chinese, CHINESE), []);
  });
});
