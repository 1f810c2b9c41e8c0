/** The first process in a cell's namespaces, started by run-cell.ts. Prints `started`, and then the observation. */
import { observe } from './observe.ts';
import { PrivateNetwork } from './private-network.ts';
import type { CellRun } from './run-cell.ts';
import { Site } from './site.ts';

const { cell, programs, machineNamespaces } = JSON.parse(String(process.argv[2])) as CellRun;
// The input ends if the runner is killed. When this process exits, the kernel ends all others in its namespace.
process.stdin.on('end', () => process.exit(1)).resume();
const site = new Site(new PrivateNetwork(machineNamespaces, cell.setup === 'TLS over IPv6'), programs);
const observed = await observe(cell, site, () => console.log('started'));
process.stdout.write(`${JSON.stringify(observed)}\n`, () => process.exit(0));
