import { errorCodeText } from '../../base/error-message.ts';
import type { Env } from '../../env/env.ts';

/**
 * The directories of the sample configurations, and numbered copies such as `/tmp/kafka-logs-1`. Tests also keep data
 * in `/tmp`, but under generated names.
 */
const SAMPLE_DIRECTORY = /^\/tmp\/(kafka-logs|kraft-combined-logs|zookeeper)([-_]?\d{1,3})?(\/|$)/;
/** Only the container images have this file. Nothing cleans their `/tmp`. */
const IMAGE_PROGRAM = '/opt/streamkeeper/bin/image';

/** Logs one warning if a server still keeps its data where the sample configurations put it. */
export function warnOfTemporaryData(env: Env, setting: string, directories: readonly string[]): void {
  const temporary = directories.filter((directory) => SAMPLE_DIRECTORY.test(directory));
  if (temporary.length === 0 || isImage(env)) return;
  env.log.warn(
    `the data is in ${temporary.join(', ')}, and many systems delete files in /tmp after some days or at a reboot. ` +
      `To keep the data, stop the server, move the data, and change ${setting}`,
  );
}

function isImage({ disk }: Env): boolean {
  try {
    return disk.stat(IMAGE_PROGRAM) !== undefined;
  } catch (error) {
    // The path belongs to another user's installation.
    if (errorCodeText(error) === 'EACCES') return false;
    throw error;
  }
}
