/**
 * The data directories in /tmp. A new named volume is writable only if the image has its directory, but commands
 * expect an empty /tmp: they run `mkdir` without `-p`, or detect a first start with `[ -d DIR ]`. So the shell that
 * runs a container's command first removes those without a volume. An ENTRYPOINT cannot do that, because Compose's
 * `entrypoint` and Kubernetes' `command` replace it.
 */
import { VOLUME_PATHS } from '../../src/image/data-directories.ts';
import type { Layer } from './layer.ts';
import { SHELL_STARTUP_FILE } from './targets.ts';

export const TEMPORARY_VOLUME_PATHS: readonly string[] = VOLUME_PATHS.filter((path) =>
  path.startsWith('/tmp/'),
);
/** The setuid bit has no effect on a directory. It distinguishes the image's directories from a user's. */
const DIRECTORY_MODE = 0o4777;

const STARTUP = `# Removes the directories that exist only for named volumes. rmdir refuses one with a mount or with files.
# Health checks must not do this, because a server may be about to use the directory.
if (($$ == 1 || PPID == 1)); then
${TEMPORARY_VOLUME_PATHS.map((path) => `  if [[ -u ${path} ]]; then /usr/bin/rmdir ${path} || true; fi`).join('\n')}
fi 2>/dev/null
`;

/** `sh` is bash, as in Confluent's image, whose health checks use /dev/tcp. Under that name, bash ignores BASH_ENV. */
const SH = `#!/bin/bash --posix
. ${SHELL_STARTUP_FILE}
exec -a "$0" /bin/bash "$@"
`;

export function addShellStartup(layer: Layer): void {
  // With the sticky bit, only root could remove the directories.
  layer.directory('/tmp', 0o777);
  for (const path of TEMPORARY_VOLUME_PATHS) layer.directory(path, DIRECTORY_MODE);
  layer.write(SHELL_STARTUP_FILE, STARTUP);
  layer.write('/usr/bin/sh', SH, 0o755);
}
