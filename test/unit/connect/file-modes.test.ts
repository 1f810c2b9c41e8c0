import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { ConfigError } from '../../../src/base/config-keys/config-error.ts';
import { fileSource } from '../../../src/connect/connectors/file/file-source.ts';
import { parseConfig, type Settings } from '../../../src/connect/core/config.ts';
import type { OffsetMap } from '../../../src/connect/core/record.ts';
import { openSourceTest, type SourceTest } from '../../../src/connect/testing/test-connector.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { recordedLog } from '../../support/recorded-log.ts';

class Bed {
  readonly sim = new Simulation({ seed: 1 });
  readonly env = this.sim.host('worker').env;
  readonly errors = new Map<string, string>();
  skipped = 0;
  readonly warnings: string[] = [];

  /** Changes the offsets that a task finds. */
  stored = (offset: OffsetMap | undefined) => offset;

  append(path: string, text: string): void {
    this.env.disk.makeDirectory('/in');
    const file = this.env.disk.open(path, 'write');
    file.write([Buffer.from(text)], file.size());
    file.close();
  }

  source(settings: Settings): Promise<SourceTest> {
    const of = (name: string) => ({
      succeeded: () => this.errors.delete(name),
      remove: () => this.errors.delete(name),
      failed: (error: unknown) => this.errors.set(name, String(error)),
      skipped: () => this.skipped++,
      setLag() {},
    });
    const resolvePath = (path: string) => {
      if (path.includes('outside')) throw new ConfigError('outside the allowed directories');
      return path;
    };
    // A test may change the settings before a restart.
    const open: typeof fileSource.open = (_config, context) =>
      fileSource.open(parseConfig(fileSource.config, { topic: 't', ...settings }), {
        ...context,
        log: recordedLog(this.warnings),
        resolvePath,
        offset: (partition) => this.stored(context.offset(partition)),
        progress: { of } as never,
      });
    return openSourceTest(this.env, { ...fileSource, open }, { topic: 't', ...settings });
  }

  /** The values of the next 12 s or so. */
  async read(source: SourceTest): Promise<unknown[]> {
    const values = [];
    for (let turn = 0; turn < 12; turn++) {
      values.push(...(await source.poll()).map(({ value }) => value));
      await this.sim.advance(1000);
    }
    return values;
  }
}

function test(name: string, body: (bed: Bed) => Promise<void>): void {
  it(`the file source ${name}`, () => {
    const bed = new Bed();
    return bed.sim.run(() => body(bed), { withinMs: 2_000_000 });
  });
}

test('never reads a partial row of a growing file, also after a restart, and reports the wait', async (bed) => {
  bed.append('/in/a', 'n\n1\n');
  const source = await bed.source({ file: '/in/a', format: 'csv' });
  assert.deepEqual(await bed.read(source), [{ n: '1' }]);
  bed.append('/in/a', '12');
  assert.deepEqual(await bed.read(source), []);
  await source.restart();
  await bed.sim.advance(30_000);
  assert.deepEqual(await bed.read(source), []);
  assert.match(bed.errors.get('/in/a') ?? '', /no line break/);
  bed.append('/in/a', '500\n');
  assert.deepEqual(await bed.read(source), [{ n: '12500' }]);
  assert.equal(bed.errors.size, 0);
});

for (const file of ['/in/a', '/in'])
  test(`withholds a last row of ${file} without a mode, and names mode=import`, async (bed) => {
    bed.append('/in/a', 'n\n1\n12');
    const source = await bed.source({ file, format: 'csv' });
    assert.deepEqual(await bed.read(source), [{ n: '1' }]);
    assert.match([...bed.errors.values()].join(), /no line break.*mode=import/);
    await bed.sim.advance(700_000);
    assert.deepEqual(await bed.read(source), []);
    bed.append('/in/a', '500\n');
    assert.deepEqual([await bed.read(source), bed.errors.size], [[{ n: '12500' }], 0]);
  });

test('reads the last row of a finished file, also after a restart', async (bed) => {
  bed.append('/in/a', 'n\n1\n2');
  const source = await bed.source({ file: '/in/a', format: 'csv', mode: 'import' });
  assert.equal((await source.poll()).length, 1);
  await source.restart();
  assert.deepEqual(await bed.read(source), [{ n: '2' }]);
});

const LONG = 'x'.repeat(4096 - 'a,b\n,12'.length);
for (const [problem, format, start, rest, a] of [
  ['too few cells', 'csv', 'a,b\nx', ',12500\n', 'x'],
  ['an open quote', 'csv', 'a,b\n"x\ny,z', '",12500\n', 'x\ny,z'],
  ['its end at a buffer boundary', 'csv', `a,b\n${LONG},12`, '500\n', LONG],
  ['incomplete JSON', 'ndjson', '{"a":"x","b":"12', '500"}\n', 'x'],
] as const) {
  test(`waits for a last row with ${problem} in a file that was not seen growing`, async (bed) => {
    bed.append('/in/a', start);
    const source = await bed.source({ file: '/in/a', format, mode: 'import', 'errors.tolerance': 'all' });
    assert.deepEqual(await bed.read(source), []);
    assert.match(bed.errors.get('/in/a') ?? '', /no line break/);
    bed.append('/in/a', rest);
    assert.deepEqual(await bed.read(source), [{ a, b: '12500' }]);
    assert.deepEqual([bed.errors.size, bed.skipped], [0, 0]);
  });
}

test('reads a last row that looks partial once the file is old, and reports if it is continued', async (bed) => {
  bed.append('/in/a', `a,b\n${LONG},12`);
  bed.env.disk.setModified('/in/a', bed.env.clock.nowMs() - 580_000);
  const source = await bed.source({ file: '/in', format: 'csv', mode: 'import' });
  assert.deepEqual(await bed.read(source), []);
  assert.deepEqual(await bed.read(source), [{ a: LONG, b: '12' }]);
  assert.equal(bed.errors.size, 0);
  bed.append('/in/a', '500\n');
  assert.deepEqual(await bed.read(source), []);
  assert.match(bed.errors.get(join('/in', 'a')) ?? '', /line 2 .* its record is incomplete/);
});

test('follows two rotations that happen while it is stopped, and counts a line that it may skip', async (bed) => {
  const file = '/in/app.log';
  bed.append(file, 'a\n');
  const source = await bed.source({ file, 'errors.tolerance': 'all' });
  assert.deepEqual(await bed.read(source), ['a']);
  bed.append(file, 'b\npart');
  bed.env.disk.rename(file, `${file}.2`);
  await bed.sim.advance(1000);
  bed.append(`${file}.1`, 'c\n');
  bed.append(file, 'd\n');
  await source.restart();
  assert.deepEqual(await bed.read(source), ['b', 'c', 'd']);
  assert.equal(bed.skipped, 1);
  await source.restart();
  assert.deepEqual(await bed.read(source), []);
});

test('stops at the last line of a rotated file if it has no line break, until it is told to read it', async (bed) => {
  const settings: Record<string, string> = { file: '/in/app.log' };
  bed.append('/in/app.log', 'a\nb');
  const source = await bed.source(settings);
  assert.deepEqual(await bed.read(source), ['a']);
  bed.env.disk.rename('/in/app.log', '/in/app.log.1');
  bed.append('/in/app.log', 'c\n');
  await assert.rejects(bed.read(source), /app.log.1 has no line break.*last.line.wait.ms=5000/);
  settings['last.line.wait.ms'] = '5000';
  await source.restart();
  assert.deepEqual(await bed.read(source), ['b', 'c']);
});

test('with mode=follow lets the writer finish the last line of a rotated file while the new one is empty', async (bed) => {
  bed.append('/in/app.log', 'a\nb');
  const source = await bed.source({ file: '/in/app.log', mode: 'follow' });
  assert.deepEqual(await bed.read(source), ['a']);
  await bed.sim.advance(30_000);
  await source.poll();
  assert.match(bed.errors.get('/in/app.log') ?? '', /no line break.*last.line.wait.ms=5000/);
  bed.env.disk.rename('/in/app.log', '/in/app.log.1');
  bed.append('/in/app.log', '');
  assert.deepEqual(await bed.read(source), []);
  bed.append('/in/app.log.1', 'c\n');
  bed.append('/in/app.log', 'd\n');
  assert.deepEqual(await bed.read(source), ['bc', 'd']);
});

for (const [waitMs, error, values] of [
  ['60000', /^$/, ['b']],
  ['-1', /no line break.*last.line.wait.ms=5000/, []],
] as const)
  test(`reports a last line only if last.line.wait.ms=${waitMs} will not read it`, async (bed) => {
    bed.append('/in/a', 'a\nb');
    const source = await bed.source({ file: '/in/a', 'last.line.wait.ms': waitMs });
    assert.deepEqual(await bed.read(source), ['a']);
    await bed.sim.advance(30_000);
    await source.poll();
    assert.match(bed.errors.get('/in/a') ?? '', error);
    await bed.sim.advance(30_000);
    assert.deepEqual(await bed.read(source), values);
  });

test('reads the rest of a file that is rotated just before it is compared', async (bed) => {
  const { disk } = bed.env;
  bed.append('/in/app.log', 'a\n');
  const source = await bed.source({ file: '/in/app.log' });
  assert.deepEqual(await bed.read(source), ['a']);
  bed.append('/in/app.log', 'b\n');
  const open = disk.openAsync?.bind(disk) ?? assert.fail();
  disk.openAsync = (...args) => {
    disk.openAsync = open;
    disk.rename('/in/app.log', '/in/app.log.1');
    bed.append('/in/app.log', 'c\n');
    return open(...args);
  };
  assert.deepEqual(await bed.read(source), ['b', 'c']);
});

test('waits for a missing file, and with mode=follow reads a replaced one from the start', async (bed) => {
  const source = await bed.source({ file: '/in/a', mode: 'follow' });
  await source.poll();
  assert.match(bed.errors.get('/in/a') ?? '', /does not exist/);
  bed.append('/in/a', 'a\npart');
  assert.deepEqual(await bed.read(source), ['a']);
  bed.env.disk.remove('/in/a');
  bed.append('/in/a', 'b\n');
  assert.deepEqual(await bed.read(source), ['b']);
  assert.equal(bed.errors.size, 0);
});

for (const file of ['/in', '/in/*.c?v']) {
  test(`refuses mode=follow for ${file} at validation`, async (bed) => {
    bed.append('/in/a', 'a\n');
    await assert.rejects(bed.source({ file, mode: 'follow' }), /mode: mode=follow reads one file/);
  });

  test(`imports each file of ${file} once, and keeps an error with its file`, async (bed) => {
    const source = await bed.source({ file, format: 'csv', mode: 'import' });
    await source.poll();
    assert.match(bed.errors.get(file) ?? '', /No file matches|does not exist/);
    const files = { 'a.csv': 'x,y\n1\n', 'b.csv': 'n\n1\n2', 'c.csv.tmp': 'm\n3\n', 'outside.csv': 'n\n4\n' };
    for (const [name, text] of Object.entries(files)) bed.append(`/in/${name}`, text);
    assert.deepEqual(await bed.read(source), [{ n: '1' }, { n: '2' }]);
    assert.deepEqual(
      [...bed.errors.keys()].map((name) => name.slice(4)),
      ['a.csv', 'outside.csv'],
    );
    bed.env.disk.rename('/in/c.csv.tmp', '/in/c.csv');
    await source.restart();
    assert.deepEqual(await bed.read(source), [{ m: '3' }]);
  });
}

test('imports the last row of a file that was seen growing only after a long pause', async (bed) => {
  bed.append('/in/a', 'n\n1\n');
  const source = await bed.source({ file: '/in/a', format: 'csv', mode: 'import' });
  await bed.read(source);
  bed.append('/in/a', '12');
  assert.deepEqual(await bed.read(source), []);
  await bed.sim.advance(600_000);
  assert.deepEqual([await bed.read(source), bed.errors.size], [[{ n: '12' }], 0]);
});

for (const [what, isSeenMissing, text, expected, errors] of [
  ['imports a new file with the name of a removed one', true, 'a\nc\n', ['a', 'c'], 0],
  ['imports a replaced file whose first record differs', false, 'c\n', ['c'], 0],
  ['does not import a file again that was missing for a while', true, 'a\nb\n', [], 0],
  ['does not import an edited file again', false, 'a\nc\n', [], 1],
] as const) {
  test(`${what}, also after a restart`, async (bed) => {
    bed.append('/in/a', 'a\nb\n');
    const source = await bed.source({ file: '/in' });
    assert.deepEqual(await bed.read(source), ['a', 'b']);
    bed.env.disk.remove('/in/a');
    if (isSeenMissing) await bed.read(source);
    bed.append('/in/a', text);
    await source.restart();
    assert.deepEqual([...(await bed.read(source)), ...(await bed.read(source))], expected);
    await source.restart();
    assert.deepEqual([await bed.read(source), bed.errors.size], [[], errors]);
  });
}

test('imports the last row of a new CSV file with an old name and no last line break', async (bed) => {
  bed.append('/in/a', 'n\n1');
  const source = await bed.source({ file: '/in', format: 'csv', mode: 'import' });
  assert.deepEqual(await bed.read(source), [{ n: '1' }]);
  bed.env.disk.remove('/in/a');
  await bed.read(source);
  bed.append('/in/a', 'n\n2\n3');
  assert.deepEqual([...(await bed.read(source)), ...(await bed.read(source))], [{ n: '2' }, { n: '3' }]);
});

const prices = (middle: number, more = '') =>
  `price\n${'1\n'.repeat(600)}${middle}\n${'1\n'.repeat(600)}${more}`;
for (const [when, more, restarts, isOld] of [
  ['with the same size', '', false, false],
  ['with more rows', '3\n', false, false],
  ['while the task is stopped', '3\n', true, false],
  ['after a start at an offset of version 0.12', '3\n', false, true],
] as const)
  test(`reports an export that changes only in its middle, ${when}`, async (bed) => {
    bed.append('/in/a', prices(1));
    const source = await bed.source({ file: '/in', format: 'CSV', mode: 'Import' });
    assert.equal((await bed.read(source)).length, 1201);
    if (isOld) {
      bed.stored = (offset) => ({ position: offset?.position ?? 0, checksum: offset?.checksum ?? 0 });
      await source.restart();
    }
    bed.append('/in/a.tmp', prices(1));
    bed.env.disk.rename('/in/a.tmp', '/in/a');
    assert.deepEqual([await bed.read(source), bed.errors.size], [[], 0]);
    bed.append('/in/a.tmp', prices(2, more));
    bed.env.disk.rename('/in/a.tmp', '/in/a');
    if (restarts) await source.restart();
    assert.deepEqual(await bed.read(source), []);
    assert.match([...bed.errors.values()].join(), /was replaced, or changed .* reset this file's offset/);
  });

test('skips the NULs that copytruncate leaves, also after a restart', async (bed) => {
  const file = '/in/app.log';
  bed.append(file, 'first\n');
  const source = await bed.source({ file });
  assert.deepEqual(await bed.read(source), ['first']);
  bed.env.disk.rename(file, `${file}.1`);
  bed.append(file, `${'\0'.repeat(1_100_000)}second\n`);
  assert.deepEqual(await bed.read(source), ['second']);
  await source.restart();
  bed.append(file, 'third\n');
  assert.deepEqual(await bed.read(source), ['third']);
});

test('names mode=follow when an imported log is rotated', async (bed) => {
  bed.append('/in/app.log', 'first\n');
  const source = await bed.source({ file: '/in/*.log' });
  await bed.read(source);
  bed.env.disk.rename('/in/app.log', '/in/app.log.1');
  bed.append('/in/app.log', 'second\n');
  await bed.read(source);
  assert.match(bed.warnings[0] ?? '', /Cannot import .*mode=follow/);
});
