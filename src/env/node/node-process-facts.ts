import { readdirSync, readFileSync, statSync } from 'node:fs';
import * as os from 'node:os';
import type { ProcessFacts, ProcessUsage } from '../process-facts.ts';
import { watchEventLoop } from './event-loop-watch.ts';

const MEBIBYTE = 1024 * 1024;

/** File descriptor counts from /proc. Empty on systems other than Linux. */
function files(): Pick<ProcessUsage, 'openFiles' | 'maxFiles'> {
  try {
    // Since Linux 6.2, the directory size is the descriptor count, which avoids listing tens of thousands of
    // entries.
    const openFiles = statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length;
    const limit = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
    return { openFiles, ...(limit === undefined ? {} : { maxFiles: Number(limit) }) };
  } catch {
    return {};
  }
}

function user(): { name: string; home: string } {
  try {
    const { username, homedir } = os.userInfo();
    return { name: username, home: homedir };
  } catch {
    // The user id has no passwd entry, as in many containers.
    return { name: String(process.getuid?.() ?? '<NA>'), home: os.homedir() };
  }
}

/** Information about the current process. */
export const nodeProcessFacts: ProcessFacts = {
  usage() {
    const { user: userMicros, system } = process.cpuUsage();
    const { rss, heapUsed, heapTotal } = process.memoryUsage();
    return {
      cpuSeconds: (userMicros + system) / 1e6,
      startedAtMs: performance.timeOrigin,
      residentBytes: rss,
      heapUsedBytes: heapUsed,
      heapTotalBytes: heapTotal,
      ...files(),
    };
  },
  idleSeconds: () => performance.nodeTiming.idleTime / 1000,
  diskBytes() {
    if (process.platform !== 'linux') return undefined;
    // Linux counts 512-byte blocks here; other systems count operations.
    const { fsRead, fsWrite } = process.resourceUsage();
    return { read: fsRead * 512, written: fsWrite * 512 };
  },
  watchEventLoop,
  environment() {
    const { name, home } = user();
    const megabytes = (bytes: number) => `${Math.floor(bytes / MEBIBYTE)}MB`;
    return [
      ['node.version', process.version],
      ['os.name', os.type()],
      ['os.arch', os.arch()],
      ['os.version', os.release()],
      ['user.name', name],
      ['user.home', home],
      ['user.dir', process.cwd()],
      ['os.memory.free', megabytes(os.freemem())],
      ['os.memory.max', megabytes(os.totalmem())],
      ['os.memory.total', megabytes(os.totalmem())],
    ];
  },
};
