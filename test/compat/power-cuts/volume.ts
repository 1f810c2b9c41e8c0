import { truncateSync } from 'node:fs';
import { run } from '../../../tools/peers/process.ts';
import { Missing, type Toolbox } from '../../../tools/peers/toolbox.ts';
import type { Workspace } from '../../../tools/workspace.ts';
import { lastLine } from '../scenario.ts';

const VOLUME_BYTES = 2 ** 30;

/** `EXT4_IOC_SHUTDOWN` with `EXT4_GOING_FLAGS_NOLOGFLUSH`. Node has no call for an ioctl. */
const SHUT_DOWN = `import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587d, struct.pack("I", 2))`;

/** Returns the path of a sparse file with an empty ext4. */
async function createImage(workspace: Workspace, name: string): Promise<string> {
  const image = workspace.file(name, '');
  truncateSync(image, VOLUME_BYTES);
  await run('mkfs.ext4', ['-q', '-b', '4096', image]);
  return image;
}

/** Throws `Missing` unless this process can mount a {@link Volume} in a new mount namespace. */
export async function requireVolumes(toolbox: Toolbox, workspace: Workspace): Promise<void> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) throw new Missing('root on Linux');
  await Promise.all([toolbox.program('mkfs.ext4', ['-V']), toolbox.program('python3', ['--version'])]);
  const mount = ['mount', '-o', 'loop', await createImage(workspace, 'probe.img'), workspace.dir('probe')];
  const { code, stderr } = await run('unshare', ['--mount', ...mount], { mayFail: true });
  if (code !== 0) throw new Missing(`a loop device and the permission to mount it (${lastLine(stderr)})`);
}

/** An ext4 file system on a loop device. Create it in a private mount namespace, whose end releases both. */
export class Volume {
  readonly path: string;
  private readonly image: string;

  private constructor(image: string, path: string) {
    this.image = image;
    this.path = path;
  }

  static async create(workspace: Workspace): Promise<Volume> {
    const volume = new Volume(await createImage(workspace, 'volume.img'), workspace.dir('volume'));
    await volume.mount();
    return volume;
  }

  /** Stops all writes to the device, without flushing the page cache or the file system's journal. */
  async cutPower(): Promise<void> {
    await run('python3', ['-c', SHUT_DOWN, this.path]);
  }

  /** Discards the page cache, and recovers the file system. No process may have one of its files open. */
  async remount(): Promise<void> {
    await run('umount', [this.path]);
    await this.mount();
  }

  private async mount(): Promise<void> {
    await run('mount', ['-o', 'loop', this.image, this.path]);
  }
}
