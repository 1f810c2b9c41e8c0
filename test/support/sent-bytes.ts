import type { Simulation } from '../../src/env/sim/simulation.ts';

/** Advances the simulation, and returns the bytes that all hosts have sent per second. */
export async function sentBytesPerSecond(sim: Simulation, seconds: number): Promise<number> {
  const { network } = sim;
  const { send } = network;
  let bytes = 0;
  network.send = (pipe, packet) => {
    if (packet.kind === 'data') bytes += packet.bytes.length;
    send.call(network, pipe, packet);
  };
  await sim.advance(seconds * 1000);
  network.send = send;
  return Math.round(bytes / seconds);
}
