import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileSink } from '../../../src/connect/connectors/file/file-sink.ts';
import { fileSource } from '../../../src/connect/connectors/file/file-source.ts';
import { parseConfig, type Settings } from '../../../src/connect/core/config.ts';
import { DECIMAL, type Schema } from '../../../src/connect/core/record.ts';
import {
  openSinkTest,
  openSourceTest,
  type SourceTest,
} from '../../../src/connect/testing/test-connector.ts';
import type { SimHost } from '../../../src/env/sim/sim-host.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';

const file = '/data.txt';
const CSV = { format: 'csv', 'last.line.wait.ms': '0' };
const CLEAN = 'id,name,note\n1,Zoë,"a, ""b""\nc"\n2,€,\n';
const ROWS = [
  { id: '1', name: 'Zoë', note: 'a, "b"\nc' },
  { id: '2', name: '€', note: '' },
];

class Bed {
  readonly sim = new Simulation({ seed: 1 });
  readonly host: SimHost = this.sim.host('worker');

  append(content: string | Buffer): void {
    const opened = this.host.env.disk.open(file, 'write');
    opened.write([Buffer.from(content)], opened.size());
    opened.close();
  }

  replace(content: string | Buffer): void {
    this.host.env.disk.remove(file);
    this.append(content);
  }

  text = (path = file) => this.host.env.disk.readFile(path).toString();
  source = (settings: Settings = {}) =>
    openSourceTest(this.host.env, fileSource, { file, topic: 't', ...settings });
  sink = (settings: Settings = {}) => openSinkTest(this.host.env, fileSink, { file, ...settings });

  async read(content: string | Buffer, settings: Settings): Promise<unknown[]> {
    this.replace(content);
    return drain(await this.source(settings));
  }
}

async function drain(source: SourceTest, restarts = false): Promise<unknown[]> {
  const values = [];
  for (let empty = 0; empty < 3; ) {
    const records = await source.poll();
    values.push(...records.map(({ value }) => value));
    empty = records.length === 0 ? empty + 1 : 0;
    if (restarts) await source.restart();
  }
  return values;
}

function test(name: string, body: (bed: Bed) => Promise<void>): void {
  it(name, () => {
    const bed = new Bed();
    return bed.sim.run(() => body(bed), { withinMs: 600_000 });
  });
}

const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le');

describe('the file source', () => {
  test('follows a file that grows byte by byte, with a restart after every read', async (bed) => {
    const text = 'a\r\nü😀\n\nb\rc\nrest';
    const lines = ['a', 'ü😀', '', 'b', 'c'];
    const cases = [
      [Buffer.from(`\ufeff${text}`), {}, lines],
      [utf16(text), {}, lines],
      [Buffer.from(CLEAN.replace('note\n', 'note\r\n')), { format: 'csv' }, ROWS],
    ] as const;
    for (const [bytes, settings, expected] of cases) {
      bed.replace('');
      const source = await bed.source({ 'batch.size': '1', ...settings });
      const values = [];
      for (const byte of bytes) {
        bed.append(Buffer.of(byte));
        values.push(...(await drain(source, true)));
      }
      assert.deepEqual(values, expected);
    }
  });

  test('reports truncation and replacement, also after a restart', async (bed) => {
    const same = `${'x'.repeat(2000)}\n`;
    for (const [content, message] of [
      ['a\n', /truncated/],
      [`${same}c\nd\ne\n`, /replaced/],
    ] as const) {
      bed.replace(`${same}a\nb\n`);
      const source = await bed.source();
      await drain(source);
      bed.replace(content);
      await assert.rejects(source.poll(), message);
      await source.restart();
      await assert.rejects(source.poll(), message);
      await assert.rejects(source.poll(), /including lines that were already sent/);
      const withoutOffset = await bed.source();
      assert.deepEqual(await drain(withoutOffset), content.trimEnd().split('\n'));
      bed.host.env.disk.remove(file);
      await assert.rejects(source.poll(), { retriable: true, message: /removed or renamed/ });
    }
  });

  test("continues at an offset of Apache's worker, and converts one that counts characters", async (bed) => {
    const at = async (position: number) => {
      const { env } = bed.host;
      const progress = { of: () => ({ setLag() {}, succeeded() {} }) };
      const context = {
        env,
        progress,
        log: env.log,
        settings: {},
        resolvePath: String,
        offset: () => ({ position }),
      };
      const task = await fileSource.open(
        parseConfig(fileSource.config, { file, topic: 't' }),
        context as never,
      );
      return (await task.poll(new AbortController().signal)).map(({ value }) => value);
    };
    bed.append('a\nü😀\nb\n');
    assert.deepEqual(await at(2), ['ü😀', 'b']);
    await assert.rejects(at(6), /change the position to 9/);
    assert.deepEqual(await at(9), ['b']);
  });

  test('reads a last row without a line break once the file is unchanged, and reports if it continues', async (bed) => {
    bed.append('a,b\n1,2');
    const source = await bed.source({ format: 'csv', 'last.line.wait.ms': '5000' });
    assert.deepEqual(await drain(source), []);
    await bed.sim.advance(5000);
    assert.deepEqual(await drain(source), [{ a: '1', b: '2' }]);
    bed.append('\r\n3,4');
    assert.deepEqual(await drain(source), []);
    await bed.sim.advance(5000);
    assert.deepEqual(await drain(source), [{ a: '3', b: '4' }]);
    bed.append('5\n');
    await assert.rejects(source.poll(), /line 3 .* continued/);
  });

  test('reads the last line of a file that was seen growing only if it cannot be partial', async (bed) => {
    for (const [settings, last, expected] of [
      [{ format: 'ndjson' }, '{"a":"b"}', [{ a: 'b' }]],
      [{ format: 'ndjson' }, '{"a":{}', []],
      [{ format: 'ndjson' }, '12', []],
      [{ format: 'csv' }, '12', []],
      [{ format: 'csv', 'last.line.wait.ms': '5000' }, '12', [{ a: '12' }]],
    ] as const) {
      bed.replace('"a"\n');
      const source = await bed.source(settings);
      await drain(source);
      bed.append(last);
      assert.deepEqual(await drain(source), []);
      await bed.sim.advance(5000);
      assert.deepEqual(await drain(source), expected, last);
    }
  });

  test('reads CSV as people save it', async (bed) => {
    const semicolons = 'id;name;note\r\n1;Zoë;"a, ""b""\nc"\r\n2;€;\r\n';
    const variants = [
      CLEAN,
      `\ufeff${CLEAN}`,
      utf16(CLEAN),
      utf16(CLEAN).swap16(),
      semicolons,
      semicolons.replaceAll(';', '\t'),
      `sep=;\r\n${semicolons}`,
      semicolons.replaceAll('\r\n', '\r'),
      semicolons.replaceAll('\r\n', ';;\r\n'),
      `\n;;\n${semicolons.replaceAll('\r\n', '\r\n\r\n;;\r\n')}`,
      CLEAN.trimEnd(),
      semicolons.replaceAll(';', '; '),
    ];
    for (const variant of variants) assert.deepEqual(await bed.read(variant, CSV), ROWS, String(variant));
    const ansi = Buffer.from(CLEAN.replace('€', '\x80'), 'latin1');
    assert.deepEqual(await bed.read(ansi, { ...CSV, encoding: 'windows-1252' }), ROWS);
    assert.deepEqual(await bed.read(`Report\n${CLEAN}`, { ...CSV, 'csv.skip.lines': '1' }), ROWS);
    assert.deepEqual(await bed.read(CLEAN.slice(13), { ...CSV, 'csv.columns': 'id,name,note' }), ROWS);
  });

  test('reads empty cells as null on request', async (bed) => {
    bed.append(CLEAN);
    const records = await (await bed.source({ ...CSV, 'csv.empty.as.null': 'true' })).poll();
    assert.deepEqual(
      records.map(({ value }) => value),
      [ROWS[0], { ...ROWS[1], note: null }],
    );
    assert.equal(records[1]?.valueSchema?.fields?.[2]?.schema.optional, true);
  });

  test('continues without a gap or a repetition after a bad row is corrected', async (bed) => {
    bed.append('a,b\n1,2\n3\n5,6\n');
    const source = await bed.source(CSV);
    assert.equal((await source.poll()).length, 1);
    await assert.rejects(source.poll(), /Complete or remove the row/);
    bed.replace('a,b\n1,2\n3,4\n5,6\n');
    await source.restart();
    assert.deepEqual(await drain(source), [
      { a: '3', b: '4' },
      { a: '5', b: '6' },
    ]);
  });

  test('names the line and the cause of what it cannot read', async (bed) => {
    const cases: [string | Buffer, RegExp, Settings?][] = [
      ['Report\na;b\n', /line 2 .*csv\.skip\.lines/],
      ['Report,\na,b\n', /line 2 .*csv\.skip\.lines/],
      ['a,b;c\n', /line 1 .*csv\.delimiter/],
      ['a,a\n', /repeated/],
      ['a,b\n"1\n",2\n3\n', /line 4 .*1 of 2 cells/],
      ['a,b\n1,"2\n3,"4"\n', /line 2 .*quote/],
      ['a,b\n1,"2\n', /line 2 .*not closed/],
      [Buffer.from('a\n\xe9\n', 'latin1'), /line 2 .*windows-1252/],
      [utf16(CLEAN).subarray(2), /UTF-16/],
      [Buffer.from('a\n\xe9\n', 'latin1'), /line 2 .*set encoding/, {}],
      ['PK\x03\x04', /xlsx/],
      ['{}\n{\n', /line 2 .*not valid JSON/, { format: 'ndjson' }],
      [`a\n${'x'.repeat(11)}`, /line 2 .*max\.line\.bytes/, { 'max.line.bytes': '10' }],
    ];
    for (const [content, message, settings = CSV] of cases)
      await assert.rejects(bed.read(content, settings), message);
    const tolerant = { format: 'ndjson', 'errors.tolerance': 'all' };
    assert.deepEqual(await bed.read('{\n\n{"n":9007199254740993}\n', tolerant), [{ n: 9007199254740993n }]);
    await assert.rejects(bed.source({ 'csv.delimiter': '::' }), /csv\.delimiter/);
  });
});

describe('the file sink', () => {
  test('keeps flushed lines through a power failure, and follows a rotation', async (bed) => {
    await (await bed.sink()).put([{ value: 'a' }, { value: null }]);
    bed.host.crash();
    bed.host.restart();
    assert.equal(bed.text(), 'a\nnull\n');
    const sink = await bed.sink({ format: 'ndjson' });
    bed.host.env.disk.rename(file, '/old');
    await sink.put([{ value: { n: 9007199254740993n, text: 'a\nb' } }]);
    assert.equal(bed.text(), '{"n":9007199254740993,"text":"a\\nb"}\n');
  });

  test('names the remedy for a missing directory, and for a tombstone in CSV', async (bed) => {
    await assert.rejects(bed.sink({ file: '/missing/a' }), /directory (?:\w:)?.missing does not exist/);
    const sink = await bed.sink(CSV);
    await sink.put([{ value: null }]);
    assert.match(String(sink.rejected[0]?.error), /RecordIsTombstone/);
  });

  test('moves a torn last line aside, also one that ends in a quoted line break', async (bed) => {
    bed.append('a\nb');
    await (await bed.sink()).put([{ value: 'bc' }]);
    assert.equal(bed.text(), 'a\nbc\n');
    bed.replace('a;b\n1;"x\n');
    await (await bed.sink(CSV)).put([{ value: { b: 'x\ny', a: 1 } }]);
    assert.equal(bed.text(), 'a;b\n1;"x\ny"\n');
    assert.equal(bed.text(`${file}.torn`), 'b\n1;"x\n\n');
  });

  test('writes formulas as text, and rejects records that do not fit the header', async (bed) => {
    const values = ['=1+1', '@A1', '+1', '-1+A1', '-1.5', -2, 'x;=1', null];
    await (await bed.sink(CSV)).put(values.map((value) => ({ value: { '=a': value } })));
    const sink = await bed.sink(CSV);
    const valueSchema: Schema = {
      type: 'struct',
      fields: [{ name: '=a', schema: { type: 'bytes', name: DECIMAL, parameters: { scale: '2' } } }],
    };
    await sink.put([
      { value: { b: 1 } },
      { value: 'text' },
      { value: { '=a': Buffer.of(0xff) }, valueSchema },
    ]);
    assert.equal(bed.text(), `'=a\n'=1+1\n'@A1\n+1\n'-1+A1\n-1.5\n-2\n"x;=1"\n""\n-0.01\n`);
    assert.equal(sink.rejected.length, 2);
    await assert.rejects(bed.sink({ ...CSV, 'csv.columns': 'b' }), /has the columns =a/);
  });
});
