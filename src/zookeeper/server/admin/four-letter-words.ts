import { addressOf } from '../../../base/address.ts';
import { hex } from '../../../base/hex.ts';
import { javaDate } from '../../../base/java-date.ts';
import type { Env } from '../../../env/env.ts';
import { CURSOR_BYTES, decodeCursor, EVENTS_MARKER } from '../../../events/transfer.ts';
import { CONFIG_PATH } from '../../tree/path.ts';
import type { ClientConnection, FourLetterResponse } from '../core/client-connection.ts';
import type { FourLetterHandler, ServerCore } from '../core/server-core.ts';
import type { ServerRole, SessionOverview } from '../core/server-role.ts';
import { eventPage } from './event-page.ts';
import { dumpMetrics, javaDouble, metricsOf, monitorText } from './monitor.ts';
import { FULL_VERSION } from './version.ts';

function lines(...text: readonly string[]): string {
  return text.map((line) => `${line}\n`).join('');
}

/** Responses that grow with the data are generated line by line. */
type ResponseText = string | Generator<string>;

/** The response during leader election, for commands that need a serving server. */
const NOT_SERVING = lines('This ZooKeeper instance is not currently serving requests');

/** The word as an int32, as it appears in the position of a frame length. */
function codeOf(word: string): number {
  return Buffer.from(word, 'latin1').readInt32BE(0);
}

const SERVER_STATUS = codeOf('srvr');
const SET_TRACE_MASK = codeOf('stmk');
const TRACE_MASK_BYTES = 8;

function refusal(word: string): FourLetterResponse {
  return {
    argumentBytes: 0,
    text: () => lines(`${word} is not executed because it is not in the whitelist.`),
  };
}

/**
 * Handles the four-letter commands that can replace a connection's first frame, with Apache's output format.
 * A command that is not on the whitelist gets Apache's error message.
 */
export class FourLetterWords implements FourLetterHandler {
  private readonly server: ServerCore;
  private readonly env: Env;
  private readonly words: ReadonlyMap<number, { word: string; answer: (isSecure: boolean) => ResponseText }>;
  private readonly setTraceMask: FourLetterResponse;
  private readonly enabled: ReadonlySet<string>;

  constructor(server: ServerCore, env: Env) {
    this.server = server;
    this.env = env;
    const served: Readonly<Record<string, (role: ServerRole, isSecure: boolean) => ResponseText>> = {
      conf: () => this.conf(),
      cons: (_, isSecure) => this.cons(isSecure),
      crst: (_, isSecure) => this.crst(isSecure),
      dirs: () => this.dirs(),
      dump: (role) => this.dump(role),
      hash: () => this.hash(),
      mntr: () => this.mntr(),
      srst: () => this.srst(),
      srvr: (role) => lines(`Zookeeper version: ${FULL_VERSION}`) + this.status(role),
      stat: (role, isSecure) => this.stat(role, isSecure),
      wchc: () => this.wchc(),
      wchp: () => this.wchp(),
      wchs: () => this.wchs(),
    };
    const responders: Record<string, (isSecure: boolean) => ResponseText> = {
      envi: () => this.envi(),
      gtmk: () => String(server.traceMask),
      isro: () => this.isReadOnly(),
      ruok: () => 'imok',
    };
    for (const [word, answer] of Object.entries(served)) {
      responders[word] = (isSecure) =>
        server.role === undefined ? NOT_SERVING : answer(server.role, isSecure);
    }
    this.words = new Map(
      Object.entries(responders).map(([word, answer]) => [codeOf(word), { word, answer }]),
    );
    const { fourLetterWhitelist } = server.config;
    const all = fourLetterWhitelist.includes('*')
      ? [...Object.keys(responders), 'stmk']
      : fourLetterWhitelist;
    this.setTraceMask = {
      argumentBytes: TRACE_MASK_BYTES,
      text: (argument) => {
        server.traceMask = argument.readBigInt64BE(0);
        return String(server.traceMask);
      },
    };
    // As in 3.9, srvr is always enabled because zkServer.sh needs it, and isro is enabled for read-only
    // clients.
    const isro = server.config.ensemble?.readOnlyMode === true ? ['isro'] : [];
    this.enabled = new Set([...all, 'srvr', ...isro]);
  }

  /** Commands about connections cover only the port that they arrived on. */
  respond(code: number, isSecure: boolean, nextByte?: number): FourLetterResponse | undefined {
    if (code === SERVER_STATUS && nextByte === EVENTS_MARKER) {
      return { argumentBytes: 1 + CURSOR_BYTES, text: (argument) => this.events(argument.subarray(1)) };
    }
    if (code === SET_TRACE_MASK) return this.enabled.has('stmk') ? this.setTraceMask : refusal('stmk');
    const found = this.words.get(code);
    if (found === undefined) return undefined;
    const { word, answer } = found;
    return this.enabled.has(word) ? { argumentBytes: 0, text: () => answer(isSecure) } : refusal(word);
  }

  private events(cursorBytes: Buffer): string {
    const cursor = decodeCursor(cursorBytes);
    if (cursor === undefined) return lines('The event cursor is invalid.');
    return JSON.stringify(eventPage(this.server, cursor, this.enabled.has('dump')));
  }

  private isReadOnly(): string {
    const { role } = this.server;
    if (role === undefined) return 'null';
    return role.mode === 'read-only' ? 'ro' : 'rw';
  }

  private conf(): string {
    const { config, storage } = this.server;
    return lines(
      `clientPort=${this.server.plainPort.port}`,
      `secureClientPort=${this.server.securePort.port}`,
      `dataDir=${config.dataDir}/version-2`,
      `dataDirSize=${storage.dataDirBytes()}`,
      `dataLogDir=${config.dataLogDir}/version-2`,
      `dataLogSize=${storage.logDirBytes()}`,
      `tickTime=${config.tickTimeMs}`,
      `maxClientCnxns=${config.maxClientCnxns}`,
      `minSessionTimeout=${config.minSessionTimeoutMs}`,
      `maxSessionTimeout=${config.maxSessionTimeoutMs}`,
      `clientPortListenBacklog=${config.clientPortListenBacklog}`,
      `serverId=${config.serverId}`,
      ...this.ensembleConf(),
    );
  }

  /** The extra lines of an ensemble member. As in Apache, the membership text has no trailing newline. */
  private ensembleConf(): string[] {
    const { ensemble } = this.server.config;
    if (ensemble === undefined) return [];
    const own = ensemble.quorum.members.get(ensemble.serverId);
    const address = own?.addresses[0];
    return [
      `initLimit=${ensemble.initLimit}`,
      `syncLimit=${ensemble.syncLimit}`,
      'electionAlg=3',
      `electionPort=${address?.electionPort ?? -1}`,
      `quorumPort=${address?.quorumPort ?? -1}`,
      `peerType=${own?.role === 'observer' ? 1 : 0}`,
      'membership: ',
      this.server.tree.get(CONFIG_PATH)?.data?.toString() ?? '',
    ];
  }

  private dirs(): string {
    const { storage } = this.server;
    return lines(`datadir_size: ${storage.dataDirBytes()}`, `logdir_size: ${storage.logDirBytes()}`);
  }

  private envi(): string {
    return lines(
      'Environment:',
      `zookeeper.version=${FULL_VERSION}`,
      `host.name=${this.env.net.hostname()}`,
      ...(this.server.process?.environment() ?? []).map(([name, value]) => `${name}=${value}`),
    );
  }

  private status(role: ServerRole): string {
    const { stats, tree } = this.server;
    const { min, average, max } = stats.latencyMs;
    return lines(
      `Latency min/avg/max: ${min}/${javaDouble(Math.round(average * 10_000) / 10_000)}/${max}`,
      `Received: ${stats.packetsReceived}`,
      `Sent: ${stats.packetsSent}`,
      `Connections: ${this.server.connections.size}`,
      `Outstanding: ${this.server.outstandingRequests}`,
      `Zxid: ${hex(tree.lastProcessedZxid)}`,
      `Mode: ${role.mode}`,
      `Node count: ${tree.nodeCount}`,
      ...role.statusLines(),
    );
  }

  private stat(role: ServerRole, isSecure: boolean): string {
    const clients = this.server
      .connectionsOf(isSecure)
      .map((connection) => `${describe(connection, true)}\n`)
      .join('');
    return `${lines(`Zookeeper version: ${FULL_VERSION}`, 'Clients:')}${clients}\n${this.status(role)}`;
  }

  private cons(isSecure: boolean): string {
    const all = this.server.connectionsOf(isSecure).map((connection) => `${describe(connection, false)}\n`);
    return `${all.join('')}\n`;
  }

  private crst(isSecure: boolean): string {
    for (const connection of this.server.connectionsOf(isSecure)) connection.stats.reset();
    return lines('Connection stats reset.');
  }

  private srst(): string {
    this.server.stats.reset();
    return lines('Server stats reset.');
  }

  private hash(): string {
    return lines(...this.server.digestLog.map(({ zxid, digest }) => `${zxid.toString(16)}: ${digest}`));
  }

  private *dump({ sessions }: ServerRole): Generator<string> {
    const { tree } = this.server;
    for (const line of sessions.dump((monotonicMs) => this.date(monotonicMs))) yield `${line}\n`;
    const ephemerals = [...tree.sessionsWithEphemerals()];
    yield lines('ephemeral nodes dump:', `Sessions with Ephemerals (${ephemerals.length}):`);
    for (const [sessionId, paths] of ephemerals) {
      yield `${hex(sessionId)}:\n`;
      for (const path of paths) yield `\t${path}\n`;
    }
    yield lines('Connections dump:', ...this.connectionBuckets(sessions));
  }

  /** Groups connections by idle deadline, which is when their sessions expire. */
  private connectionBuckets(sessions: SessionOverview): string[] {
    const { connections, config } = this.server;
    const buckets = new Map<number, ClientConnection[]>();
    for (const connection of connections) {
      const sessionMs = connection.hasSession ? sessions.expiresAtMs(connection.sessionId) : undefined;
      const atMs = sessionMs ?? connection.acceptedAtMs + config.sessionlessTimeoutMs;
      buckets.set(atMs, [...(buckets.get(atMs) ?? []), connection]);
    }
    const text = [`Connections Sets (${buckets.size})/(${connections.size}):`];
    for (const [atMs, bucket] of [...buckets].sort(([a], [b]) => a - b)) {
      text.push(`${bucket.length} expire at ${this.date(atMs)}:`);
      for (const connection of bucket)
        text.push(`\tip: ${address(connection)} sessionId: ${hex(connection.sessionId)}`);
    }
    return text;
  }

  private date(monotonicMs: number): string {
    return javaDate(this.env.clock.nowMs() + monotonicMs - this.env.clock.monotonicMs());
  }

  private wchs(): string {
    const { data } = this.server.watches;
    let pairs = 0;
    for (const [, paths] of data.byWatcher()) pairs += paths.size;
    return lines(
      `${data.watcherCount} connections watching ${data.pathCount} paths`,
      `Total watches:${pairs}`,
    );
  }

  private *wchc(): Generator<string> {
    for (const [watcher, paths] of this.server.watches.data.byWatcher()) {
      yield `${hex((watcher as ClientConnection).sessionId)}\n`;
      for (const path of paths.keys()) yield `\t${path}\n`;
    }
    yield '\n';
  }

  private *wchp(): Generator<string> {
    for (const [path, watchers] of this.server.watches.data.byPath()) {
      yield `${path}\n`;
      for (const watcher of watchers) yield `\t${hex((watcher as ClientConnection).sessionId)}\n`;
    }
    yield '\n';
  }

  private mntr(): string {
    const monitored = { core: this.server, process: this.server.process };
    const values = [...dumpMetrics(metricsOf(monitored))];
    return lines(...values.map(([name, value]) => `zk_${name}\t${monitorText(name, value)}`));
  }
}

function address(connection: ClientConnection): string {
  return `/${addressOf({ host: connection.remoteHost, port: connection.remotePort })}`;
}

/** One line of `stat` and `cons` (ServerCnxn.dumpConnectionInfo). */
function describe(connection: ClientConnection, isBrief: boolean): string {
  const { stats } = connection;
  const values = [
    `queued=${connection.outstanding}`,
    `recved=${stats.packetsReceived}`,
    `sent=${stats.packetsSent}`,
  ];
  if (!isBrief && connection.sessionId !== 0n) {
    const { latencyMs } = stats;
    values.push(`sid=${hex(connection.sessionId)}`, `lop=${stats.lastOperation}`);
    values.push(`est=${connection.establishedMs}`, `to=${connection.sessionTimeoutMs}`);
    if (stats.lastCxid >= 0) values.push(`lcxid=${hex(stats.lastCxid)}`);
    // Printed as a Java long: -1 before the first response.
    values.push(`lzxid=${hex(stats.lastZxid)}`, `lresp=${Math.floor(stats.lastResponseMs)}`);
    values.push(`llat=${latencyMs.last}`, `minlat=${latencyMs.min}`);
    values.push(`avglat=${Math.floor(latencyMs.average)}`, `maxlat=${latencyMs.max}`);
  }
  return ` ${address(connection)}[${connection.interestOps.toString(16)}](${values.join(',')})`;
}
