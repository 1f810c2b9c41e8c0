import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DiskStallDetector } from '../../../src/env/node/disk-stall-detector.ts';

describe('the pace of a disk', () => {
  function pace() {
    const clock = { ms: 0 };
    return { clock, disk: new DiskStallDetector(() => clock.ms) };
  }

  it('lets small writes be made at once, and large ones by another thread', () => {
    const { disk } = pace();
    assert.deepEqual([disk.isQuick(1000), disk.isQuick(1_000_000)], [true, false]);
  });

  it('is slow while a caller has been waiting for it for some time', () => {
    const { clock, disk } = pace();
    const end = disk.begin();
    clock.ms = 30;
    disk.begin()();
    assert.equal(disk.isQuick(1), true);
    clock.ms = 55;
    assert.equal(disk.isQuick(1), false);
    end();
    assert.equal(disk.isQuick(1), true);
  });

  it('is slow for half a minute after a slow write', () => {
    const { clock, disk } = pace();
    const beganMs = disk.now();
    clock.ms = 5000;
    disk.wroteSince(beganMs);
    assert.equal(disk.isQuick(1), false);
    clock.ms = 34_999;
    assert.equal(disk.isQuick(1), false);
    clock.ms = 35_000;
    assert.equal(disk.isQuick(1), true);
  });
});
