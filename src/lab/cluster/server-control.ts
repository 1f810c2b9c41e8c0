import { errorMessage } from '../../base/error-message.ts';
import type { LabServer, LabServerName, ServerAction } from '../../console/api/lab.ts';
import { ConsoleError } from '../../console/server/common/console-error.ts';
import type { Nodes } from '../../testkit/common/nodes.ts';
import type { LoopbackMachines } from '../../testkit/loopback/loopback-machines.ts';
import type { Host, LabNetwork } from './network.ts';

interface Dependencies {
  readonly nodes: Nodes;
  readonly machines: LoopbackMachines;
  readonly network: LabNetwork;
  readonly host: Host;
}

/**
 * Applies the learner's actions to one server. No action waits for the cluster, which may have no quorum.
 *
 *     down --restart--> starting --> running --restart--> stopping --> starting;   any --kill--> down
 */
export class ServerControl {
  readonly name: LabServerName;
  private readonly deps: Dependencies;
  /** The restart in progress. A kill abandons it. */
  private restart: { state: 'stopping' | 'starting' } | undefined;
  private failure: string | null = null;

  constructor(name: LabServerName, deps: Dependencies) {
    this.name = name;
    this.deps = deps;
  }

  describe(): LabServer {
    const { name, failure } = this;
    const { nodes, host } = this.deps;
    const state = this.restart?.state ?? (nodes.isRunning(name) ? 'running' : 'down');
    const { isPaused, isIsolated } = host;
    const actions: ServerAction[] = [];
    if (state !== 'down') actions.push('kill');
    if (this.restart === undefined) actions.push('restart');
    if (state === 'running') actions.push(isPaused ? 'resume' : 'pause');
    actions.push(isIsolated ? 'heal' : 'isolate');
    const address = nodes.blueprint.addressOf(name);
    return { ...name, address, state, isPaused, isIsolated, actions, failure };
  }

  /** Throws unless the action applies in the server's state. */
  check(action: ServerAction): void {
    const { role, id, actions } = this.describe();
    if (actions.includes(action)) return;
    const text = `cannot ${action} ${role} ${id} now: choose one of ${actions.join(', ')}`;
    throw new ConsoleError('WRONG_STATE', text, 409);
  }

  apply(action: ServerAction): void {
    const { network, host } = this.deps;
    if (action === 'kill') this.kill();
    else if (action === 'restart') void this.stopAndStart();
    else if (action === 'isolate') host.isIsolated = true;
    else if (action === 'heal') network.heal(host);
    else this.setPaused(action === 'pause');
  }

  private kill(): void {
    this.restart = undefined;
    this.deps.nodes.kill(this.name);
    this.deps.host.clear();
  }

  private setPaused(isPaused: boolean): void {
    const process = this.deps.machines.processOf(this.name);
    if (isPaused) process?.timed.freeze();
    else process?.timed.thaw();
    this.deps.host.setPaused(isPaused);
  }

  private async stopAndStart(): Promise<void> {
    const { nodes, host } = this.deps;
    // A paused server cannot shut down.
    if (host.isPaused) this.kill();
    const restart: NonNullable<ServerControl['restart']> = { state: 'stopping' };
    this.restart = restart;
    this.failure = null;
    try {
      if (nodes.isRunning(this.name)) await nodes.stop(this.name);
      if (this.restart !== restart) return;
      restart.state = 'starting';
      host.clear();
      await nodes.start(this.name);
    } catch (error) {
      if (this.restart === restart) this.failure = errorMessage(error);
    } finally {
      if (this.restart === restart) this.restart = undefined;
    }
  }

  /** Keeps a restart in progress from starting the server again. */
  close(): void {
    this.restart = undefined;
  }
}
