import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const SERVER_SAMPLES = ['server.properties', 'zookeeper.properties', 'zoo_sample.cfg'];

/**
 * The images' version of a file in `config`. A container is reached through its network interface, and volumes are
 * mounted at the directories of Apache's samples.
 */
export function imageSample(checkout: string, name: string): string {
  return readFileSync(join(checkout, 'config', name), 'utf8')
    .replace(/^#.*\r?\nstreamkeeper\.loopback\.by\.default=true\s+/m, '')
    .replace('=~/streamkeeper-data/', '=/tmp/');
}
