import * as fs from 'node:fs';
import { join } from 'node:path';
import type { DiskLock } from '../disk.ts';
import type { Log } from '../log.ts';
import { tryKernelLock } from './kernel-lock.ts';
import {
  formatHolder,
  type Holder,
  isAlive,
  parseHolder,
  readText,
  systemRun,
  thisProcess,
} from './lock-holder.ts';

export interface LockRules {
  readonly kernelLock: (descriptor: number) => 'taken' | 'busy' | 'unavailable';
  /** How often a holder says that it is alive. */
  readonly renewalMs: number;
  /** A lock whose holder may be alive out of sight is looked at so many times, so far apart. */
  readonly looks: number;
  readonly lookMs: number;
}

/** All servers on a directory have to agree on them: a lock is taken over after 15 s without a renewal. */
export const LOCK_RULES: LockRules = { kernelLock: tryKernelLock, renewalMs: 1000, looks: 60, lookMs: 250 };

/** A holder that was late by so many renewals looks who has the lock before it does anything else. */
const LATE_RENEWALS = 5;
/** Likewise while a renewal waits for a disk of this machine: still well before anybody may take the lock over. */
const STALLED_RENEWALS = 10;
const RENEWALS_LENGTH = 11;

/**
 * File systems of one machine, by `statfs`: what else can reach the files is under the same kernel, and sees its locks.
 * Others (NFS, SMB, FUSE, the shared folders of virtual machines) may keep locks to the machine that has taken them.
 */
const LOCAL_FILE_SYSTEMS = new Set([
  0xef53, // ext2, ext3, ext4
  0x58465342, // XFS
  0x9123683e, // Btrfs
  0x2fc12fc1, // ZFS
  0xf2f52010, // F2FS
  0xca451a4e, // bcachefs
  0x01021994, // tmpfs
  0x794c7630, // overlayfs
]);

/** macOS and the BSDs have no fixed numbers for file system types, so only the type of the root counts as local there. */
export function isOnLocalFileSystem(path: string, platform: NodeJS.Platform): boolean {
  // Windows reports no type. It has no kernel lock here either, so a lock of another machine is always watched.
  if (platform === 'win32') return true;
  const { type } = fs.statfsSync(path);
  return platform === 'linux' ? LOCAL_FILE_SYSTEMS.has(type) : type === fs.statfsSync('/').type;
}

/** What this process holds, by file. */
const held = new Map<string, HeldLock>();

/**
 * Takes `directory/.lock`, as Apache's brokers do: the kernel keeps the lock and gives it back however the process
 * ends. The file names the holder besides, who renews it every second. Where the kernel cannot tell for certain, and
 * the holder has not certainly ended, whoever wants the lock watches long enough to know that nobody renews it. The
 * file is never removed: a lock on a removed file locks nobody out.
 *
 * `onLost` is told when somebody has taken the lock over, which can happen to a process that stood still.
 */
export function lockDirectory(
  directory: string,
  onLost: () => void,
  rules: LockRules,
  log?: Pick<Log, 'warn'>,
): DiskLock | undefined {
  const path = join(directory, '.lock');
  const descriptor = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT, 0o644);
  let lock: DiskLock | undefined;
  try {
    lock = take(path, descriptor, onLost, rules, log);
  } finally {
    if (lock === undefined) fs.closeSync(descriptor);
  }
  return lock;
}

function take(
  path: string,
  descriptor: number,
  onLost: () => void,
  rules: LockRules,
  log: Pick<Log, 'warn'> | undefined,
): DiskLock | undefined {
  const { dev, ino } = fs.fstatSync(descriptor, { bigint: true });
  const identity = `${systemRun()}/${dev}/${ino}`;
  const kernel = rules.kernelLock(descriptor);
  if (kernel === 'busy' || held.has(identity)) return undefined;
  const isKept = kernel === 'taken';
  const isLocal = isOnLocalFileSystem(path, process.platform);
  const found = readText(path) ?? '';
  const holder = parseHolder(found);
  if (holder !== undefined && !isHolderGone(holder, isKept, isLocal)) {
    // Earlier releases do not renew theirs.
    if (holder.scope === '') return undefined;
    log?.warn('waiting for a directory lock to expire: its owner may run on another machine', {
      path,
      pid: holder.pid,
      waitMs: rules.looks * rules.lookMs,
    });
    if (!staysUnchanged(path, found, rules)) return undefined;
  }
  const signature = formatHolder(thisProcess(isKept));
  const lock = new HeldLock({
    identity,
    path,
    descriptor,
    signature,
    isLocal,
    renewalMs: rules.renewalMs,
    onLost,
  });
  // Of two that came at the same time, the later one has overwritten the other's name.
  if (!isKept || !isLocal) pause(rules.lookMs);
  if (!lock.isOurs()) return undefined;
  lock.begin();
  return lock;
}

/** Whether it is certain that a holder is gone; otherwise it has to be watched. */
function isHolderGone(holder: Holder, isKept: boolean, isLocal: boolean): boolean {
  // Earlier releases neither renewed the lock nor had the kernel keep it.
  if (holder.scope === '') return !isAlive(holder);
  if (holder.isKept && isKept && (isLocal || holder.scope.startsWith(systemRun()))) return true;
  return holder.scope === thisProcess(isKept).scope && !isAlive(holder);
}

/** Blocks, as everything has to wait for the lock; what this process holds already is renewed meanwhile. */
function pause(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  for (const lock of held.values()) lock.renewNow();
}

/** Counts looks, not time: this process may stand still itself. */
function staysUnchanged(path: string, found: string, { looks, lookMs }: LockRules): boolean {
  for (let poll = 0; poll < looks; poll += 1) {
    pause(lookMs);
    if (readText(path) !== found) return false;
  }
  return true;
}

interface HeldFile {
  readonly identity: string;
  readonly path: string;
  /** The kernel's lock lasts as long as it is open. */
  readonly descriptor: number;
  /** The lines of the file that name this process. */
  readonly signature: string;
  readonly isLocal: boolean;
  readonly renewalMs: number;
  readonly onLost: () => void;
}

class HeldLock implements DiskLock {
  readonly identity: string;
  private readonly file: HeldFile;
  private timer: NodeJS.Timeout | undefined;
  private renewals = 0;
  private renewedMs = 0;
  private isRenewing = false;

  constructor(file: HeldFile) {
    this.identity = file.identity;
    this.file = file;
    this.write(file.descriptor);
    fs.ftruncateSync(file.descriptor, file.signature.length + RENEWALS_LENGTH);
  }

  begin(): void {
    held.set(this.identity, this);
    this.timer = setInterval(() => this.tick(), this.file.renewalMs).unref();
  }

  isOurs(): boolean {
    return readText(this.file.path)?.startsWith(this.file.signature) === true;
  }

  release(): void {
    if (!this.end()) return;
    try {
      if (this.isOurs()) fs.ftruncateSync(this.file.descriptor, 0);
    } finally {
      fs.closeSync(this.file.descriptor);
    }
  }

  renewNow(): void {
    try {
      this.renewOrLose(readText(this.file.path), this.file.descriptor);
    } catch {
      // The disk does not answer: it is looked at again in a second.
    }
  }

  /** False when it is over already. */
  private end(): boolean {
    clearInterval(this.timer);
    return held.get(this.identity) === this && held.delete(this.identity);
  }

  private tick(): void {
    const lateMs = performance.now() - this.renewedMs;
    const renewals = this.isRenewing && this.file.isLocal ? STALLED_RENEWALS : LATE_RENEWALS;
    if (lateMs > renewals * this.file.renewalMs) this.renewNow();
    else if (!this.isRenewing) void this.renew();
  }

  /** Reads off the event loop. Closing is what makes a file of another machine's disk be written. */
  private async renew(): Promise<void> {
    this.isRenewing = true;
    let file: fs.promises.FileHandle | undefined;
    try {
      file = await fs.promises.open(this.file.path, 'r+');
      // The write has to be in the turn that finds the lock still ours. A stalled disk is met by this change before it, in another
      // thread; only the file's owner may make it.
      if (this.file.isLocal) await file.utimes(new Date(), new Date()).catch(() => undefined);
      const text = await file.readFile('latin1');
      if (held.get(this.identity) === this) this.renewOrLose(text, file.fd);
    } catch {
      // Removed, or as above.
    } finally {
      await file?.close().catch(() => undefined);
      this.isRenewing = false;
    }
  }

  /** Somebody else's name in the file means that the lock is lost; no file, that nobody has taken it yet. */
  private renewOrLose(text: string | undefined, descriptor: number): void {
    if (text !== undefined && !text.startsWith(this.file.signature)) {
      this.end();
      try {
        fs.closeSync(this.file.descriptor);
      } finally {
        this.file.onLost();
      }
      return;
    }
    this.renewals += 1;
    this.write(descriptor);
  }

  /** Always of one length and in one call, so that nobody reads half of it. */
  private write(descriptor: number): void {
    const renewals = `${this.renewals}\n`.padStart(RENEWALS_LENGTH, '0');
    fs.writeSync(descriptor, this.file.signature + renewals, 0, 'latin1');
    this.renewedMs = performance.now();
  }
}
