/** The parsed output of `srvr`. */
export interface ServerFacts {
  readonly version: string;
  /** `standalone`, `leader`, `follower`, `observer` or `read-only`. */
  readonly mode: string;
  readonly zxid: string;
  readonly nodes: number;
  readonly connections: number;
}

/** Returns undefined for other output, such as the message of a server that is not serving. */
export function parseServer(response: string): ServerFacts | undefined {
  const value = (name: string) => new RegExp(`^${name}: (.*)$`, 'm').exec(response)?.[1];
  const mode = value('Mode');
  if (mode === undefined) return undefined;
  return {
    version: (value('Zookeeper version') ?? '').split(/[-,]/)[0] ?? '',
    mode,
    zxid: value('Zxid') ?? '',
    nodes: Number(value('Node count') ?? 0),
    connections: Number(value('Connections') ?? 0),
  };
}

/** Parses `mntr` output, one name and value per line. Empty if the command is not whitelisted. */
export function parseMonitor(response: string | undefined): Map<string, string> {
  const facts = new Map<string, string>();
  for (const line of (response ?? '').split('\n')) {
    const [name, value] = line.split('\t');
    if (name !== undefined && value !== undefined) facts.set(name, value);
  }
  return facts;
}
