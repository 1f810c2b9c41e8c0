import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { DEBIAN_PACKAGES } from '../../../tools/image/system-layer.ts';
import {
  ENVIRONMENT,
  STOP_SIGNAL,
  TARGETS,
  USER_ID,
  WORKING_DIRECTORY,
} from '../../../tools/image/targets.ts';
import { ROOT } from '../../support/paths.ts';

function stage(name: string): string[] {
  const stages = readFileSync(join(ROOT, 'Dockerfile'), 'utf8').split(/^FROM \S+ AS /m);
  const [, ...lines] =
    stages
      .find((text) => text.split(/\s/)[0] === name)
      ?.trim()
      .split(/\r?\n/) ?? [];
  return lines;
}

describe('the Dockerfile', () => {
  it('installs the packages that the build command needs', () => {
    assert.ok(stage('build')[0]?.endsWith(` ${DEBIAN_PACKAGES.join(' ')}`));
  });

  it('gives the images the same configuration as the build command', () => {
    assert.deepEqual(stage('base').slice(1), [
      ...Object.entries(ENVIRONMENT).map(([name, value]) => `ENV ${name}=${value}`),
      `WORKDIR ${WORKING_DIRECTORY}`,
      `USER ${USER_ID}:${USER_ID}`,
      `STOPSIGNAL ${STOP_SIGNAL}`,
    ]);
    for (const [name, { ports, volumes, command }] of Object.entries(TARGETS))
      assert.deepEqual(stage(name), [
        `EXPOSE ${ports.join(' ')}`,
        `VOLUME ${volumes.join(' ')}`,
        `CMD ${JSON.stringify(command)}`,
      ]);
  });
});
