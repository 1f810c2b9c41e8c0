import { nodeClock } from '../../env/node/node-clock.ts';
import { streamsOf, type ToolEnv } from './tool-env.ts';

/** Formats a local time like log4j's `%d`: `2026-11-28 15:08:45,046`. */
export function logTime(now: Date): string {
  const two = (value: number) => String(value).padStart(2, '0');
  const date = `${now.getFullYear()}-${two(now.getMonth() + 1)}-${two(now.getDate())}`;
  const time = `${two(now.getHours())}:${two(now.getMinutes())}:${two(now.getSeconds())}`;
  return `${date} ${time},${String(now.getMilliseconds()).padStart(3, '0')}`;
}

/** Writes a log line to standard error in the format of Apache's config/tools-log4j.properties. */
export function logLine(level: 'WARN' | 'ERROR', text: string, logger: string, env?: ToolEnv): void {
  const now = new Date((env?.clock ?? nodeClock).nowMs());
  streamsOf(env).err(`[${logTime(now)}] ${level} ${text} (${logger})`);
}

/** Returns an environment whose ZooKeeper clients print what they wait for, like the log of Apache's tools. */
export function withZooKeeperWarnings(env: ToolEnv): ToolEnv {
  return {
    ...env,
    waitLog: { warn: (text) => logLine('WARN', text, 'org.apache.zookeeper.ClientCnxn', env) },
  };
}
