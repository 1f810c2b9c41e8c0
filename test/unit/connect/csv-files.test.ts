import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { append, openDurably } from '../../../src/connect/connectors/file/append-file.ts';
import { fileSink } from '../../../src/connect/connectors/file/file-sink.ts';
import { fileSource } from '../../../src/connect/connectors/file/file-source.ts';
import { plainJson } from '../../../src/connect/connectors/plain-json.ts';
import { openSinkTest, openSourceTest } from '../../../src/connect/testing/test-connector.ts';
import type { Env } from '../../../src/env/env.ts';
import { NodeDisk } from '../../../src/env/node/node-disk.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';

const file = '/data.csv';
const CSV = { file, format: 'csv' };

function test(name: string, body: (env: Env) => Promise<void>): void {
  it(name, () => {
    const sim = new Simulation({ seed: 1 });
    return sim.run(() => body(sim.host('worker').env), { withinMs: 600_000 });
  });
}

function replace({ disk }: Env, text: string): void {
  disk.remove(file);
  const opened = disk.open(file, 'write');
  opened.write([Buffer.from(text)], 0);
  opened.close();
}

async function read(env: Env, settings = {}): Promise<unknown[]> {
  const source = await openSourceTest(env, fileSource, {
    ...CSV,
    topic: 't',
    'last.line.wait.ms': '0',
    ...settings,
  });
  const values = [];
  for (let poll = 0; poll < 8; poll++) values.push(...(await source.poll()).map(({ value }) => value));
  return values;
}

describe('CSV files', () => {
  test('the source reads row labels, and quotes inside unquoted cells', async (env) => {
    for (const text of [
      ',item\n1,27" screen\n',
      '"","item"\n"1","27"" screen"\n',
      '\titem\n1\t27" screen\n',
    ]) {
      replace(env, text);
      assert.deepEqual(await read(env), [{ column1: '1', item: '27" screen' }]);
    }
    replace(env, ',item\n,cable\n');
    assert.deepEqual(await read(env), [{ item: 'cable' }]);
  });

  test('a header without a line break has no records, and later rows are read', async (env) => {
    replace(env, 'a,b');
    assert.deepEqual(await read(env), []);
    const source = await openSourceTest(env, fileSource, { ...CSV, topic: 't', 'last.line.wait.ms': '0' });
    for (let poll = 0; poll < 3; poll++) assert.deepEqual(await source.poll(), []);
    replace(env, 'a,bc\n1,2\n');
    assert.deepEqual(
      (await source.poll()).map(({ value }) => value),
      [{ a: '1', bc: '2' }],
    );
  });

  test('an unclosed quote skips only its own row', async (env) => {
    for (const last of ['z', '"z"']) {
      replace(env, `a,b\n1,"x\n2,y\n3,${last}\n`);
      assert.deepEqual(await read(env, { 'errors.tolerance': 'all' }), [
        { a: '2', b: 'y' },
        { a: '3', b: 'z' },
      ]);
    }
  });

  test('the source reads back what the sink writes', async (env) => {
    const cells = ['=1', "'=1", "''-1", "'a", '+15555550100', '-x', '\tx', '', ' ', '"', 'a\r\nb', 'a;b'];
    const values = cells.map((cell) => ({ '=a': cell, b: cell }));
    for (const settings of [{ 'csv.escape.formulas': 'true' }, { 'csv.escape.formulas': 'false' }]) {
      replace(env, '');
      await (await openSinkTest(env, fileSink, { ...CSV, ...settings })).put(
        values.map((value) => ({ value })),
      );
      assert.deepEqual(await read(env, settings), values);
    }
  });

  test('the source keeps apostrophes by default, in every mode', async (env) => {
    replace(env, "'=a,b\n'=x,''-1\n");
    for (const settings of [{}, { mode: 'import' }, { mode: 'follow' }])
      assert.deepEqual(await read(env, settings), [{ "'=a": "'=x", b: "''-1" }]);
  });

  test('the sink escapes only formulas by default', async (env) => {
    const plain = ["'=x", '-', '--', '-.5', '-1,5', '-5%', '-1e-7', '+1 555 0100'];
    const formulas = ['=1', '-1+1', '+1-555', '-A1', '-e1', '--1', '@x', '+1,=A1'];
    const sink = await openSinkTest(env, fileSink, CSV);
    await sink.put([...plain, ...formulas].map((a) => ({ value: { a, b: '' } })));
    assert.deepEqual(
      await read(env),
      [...plain, ...formulas.map((cell) => `'${cell}`)].map((a) => ({ a, b: '' })),
    );
  });

  test('the sink writes nested values as JSON, and numbers without an exponent', async (env) => {
    await (await openSinkTest(env, fileSink, CSV)).put([{ value: { a: { b: 'x\ny' }, n: 12345678.9 } }]);
    assert.deepEqual(await read(env), [{ a: '{"b":"x\\ny"}', n: '12345678.9' }]);
    assert.equal(
      plainJson(undefined, [-0.00012, 0.0001, 1e30, '"1.5E7']),
      '[-0.00012,0.0001,1.0E30,"\\"1.5E7"]',
    );
    assert.equal(plainJson({ type: 'float64' }, 1e7), '10000000.0');
  });

  test('the sink keeps a complete last row without a line break, but not its own partial row', async (env) => {
    for (const [before, kept] of [
      ['a,b\n7,8', '7,8\n'],
      ['a,b', ''],
      ['a,b\n1,12', ''],
      ['a,b\n7', ''],
    ] as const) {
      replace(env, before);
      await (await openSinkTest(env, fileSink, CSV)).put([{ value: { a: 1, b: 12500 } }]);
      assert.equal(env.disk.readFile(file).toString(), `a,b\n${kept}1,12500\n`);
    }
  });

  test('two sinks append to one file', async (env) => {
    const sinks = [await openSinkTest(env, fileSink, CSV), await openSinkTest(env, fileSink, CSV)];
    await Promise.all(sinks.map((sink, a) => sink.put([{ value: { a } }])));
    assert.deepEqual(env.disk.readFile(file).toString().split('\n').sort(), ['', '0', '1', 'a']);
  });

  it('appending survives a rename while opening, and keeps the lines of another writer', async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'append-'));
    t.after(() => rmSync(directory, { recursive: true }));
    const [disk, path] = [new NodeDisk(), join(directory, 'out')];
    t.mock.method(disk, 'syncDirectoryAsync', async () => disk.rename(path, `${path}.1`), { times: 1 });
    const files = [await openDurably(disk, path), await openDurably(disk, path)];
    for (const [index, opened] of files.entries()) {
      await append(opened, Buffer.from(`${index}\n`));
      opened.close();
    }
    assert.equal(readFileSync(path, 'utf8'), '0\n1\n');
  });
});
