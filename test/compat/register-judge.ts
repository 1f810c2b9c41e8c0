/** A thread that is given the calls of each register, and answers with those registers that no order explains. */
import { parentPort, workerData } from 'node:worker_threads';
import { findNonLinearizable } from '../swarm/linearizability.ts';
import { type RegisterCall, registerModel } from '../swarm/zookeeper/register-model.ts';

const registers = workerData as ReadonlyMap<string, readonly RegisterCall[]>;
const wrong = [...registers].filter(([, calls]) => findNonLinearizable(registerModel, calls) !== undefined);
parentPort?.postMessage(wrong.map(([path]) => path));
