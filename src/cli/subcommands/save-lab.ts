import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { errorMessage } from '../../base/error-message.ts';
import type { Disk } from '../../env/disk.ts';
import { readBuilt } from '../../env/node/package-file.ts';
import { CliError } from '../common/failure.ts';
import { type CommonFlags, EXIT, type SubcommandContext, UsageError } from './subcommand.ts';

/** tools/build/bundle-lab.mjs puts it near the start of the file. */
const MARK = '<meta name="generator" content="streamkeeper lab" />';
const HEAD_BYTES = 1024;

/** `lab --save`. It replaces an earlier copy of the lab, but no other file that has content. */
export async function saveLab(
  { env, output }: SubcommandContext<CommonFlags>,
  given: string,
): Promise<number> {
  const file = resolve(given);
  const html = await readBuilt('page/lab.html');
  try {
    checkReplaceable(env.disk, file);
    write(env.disk, file, html);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new CliError(
      `cannot save the lab: ${errorMessage(error)}: choose a file in a directory that you can write to`,
    );
  }
  const url = pathToFileURL(file).href;
  output.result({ file, url, bytes: html.length }, () =>
    output.line(`Saved the lab. Open ${url} in a browser.`),
  );
  return EXIT.ok;
}

function checkReplaceable(disk: Disk, path: string): void {
  const stat = disk.stat(path);
  if (stat !== undefined && stat.kind !== 'file')
    throw new UsageError(`${path} is not a regular file: specify a name such as lab.html`);
  if (stat === undefined || stat.size === 0) return;
  const head = Buffer.alloc(HEAD_BYTES);
  const file = disk.open(path, 'read');
  try {
    file.read(head, 0);
  } finally {
    file.close();
  }
  if (!head.includes(MARK))
    throw new UsageError(`${path} exists and is not a saved lab: delete it, or choose another name`);
}

function write(disk: Disk, path: string, content: Buffer): void {
  const file = disk.open(path, 'write');
  try {
    file.write([content], 0);
    file.truncate(content.length);
  } finally {
    file.close();
  }
}
