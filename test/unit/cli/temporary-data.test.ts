import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { warnOfTemporaryData } from '../../../src/cli/process/temporary-data.ts';
import { IMAGE_PROGRAM } from '../../../tools/image/targets.ts';
import { putFile, recordingEnv } from '../../support/kafka/log-bed.ts';

function warningsOf(directories: readonly string[], env = recordingEnv()): string[] {
  warnOfTemporaryData(env, 'log.dirs', directories);
  return env.logged.warn;
}

describe('the warning about data in /tmp', () => {
  it('names the directories of the samples and the setting in one line', () => {
    const directories = ['/tmp/kafka-logs', '/tmp/kafka-logs-1', '/tmp/zookeeper/2'];
    const warnings = warningsOf(['/data', ...directories]);
    assert.equal(warnings.length, 1);
    assert.match(warnings.join(), new RegExp(`is in ${directories.join(', ')}, and .* change log.dirs$`));
  });

  it('is not logged for the generated directories of tests', () => {
    assert.deepEqual(warningsOf(['/tmp/test-a8Xk2p/kafka-logs', '/tmp/kafka-logs8231950172']), []);
  });

  it('is not logged in an image', () => {
    const env = recordingEnv();
    putFile(env.disk, IMAGE_PROGRAM);
    assert.deepEqual(warningsOf(['/tmp/kafka-logs'], env), []);
  });
});
