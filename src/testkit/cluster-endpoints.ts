import { addressOf } from '../base/address.ts';
import type { Env } from '../env/env.ts';
import { type RunningSchemaRegistry, startSchemaRegistry } from '../schema-registry/server.ts';
import type { TestClusterOptions } from './cluster-options.ts';
import { Blueprint } from './common/blueprint.ts';
import { wholeNumber } from './common/checks.ts';
import { type Inspector, KIT_CLIENT_ID, QUICK_RETRIES } from './common/inspector.ts';
import type { Layout } from './common/layout.ts';
import { LOOPBACK } from './loopback/held-ports.ts';
import type { LoopbackMachines } from './loopback/loopback-machines.ts';
import { TestSchemaRegistry } from './schema-registry.ts';
import type { SecuredBrokers } from './security/secured-brokers.ts';
import type { TestSecurity } from './security/security-types.ts';

/** The addresses for clients in containers. Without brokers, only `zookeeperConnect` is not empty. */
export interface ContainerAddresses {
  readonly bootstrapServers: string;
  /** Null on a secured cluster, because ZooKeeper and the schema registry ask for no credentials. */
  readonly zookeeperConnect: string | null;
  readonly schemaRegistryUrl: string | null;
}

/** @internal The addresses and credentials of a cluster, which stay the same across resets. */
export interface Endpoints {
  readonly blueprint: Blueprint;
  readonly secured: SecuredBrokers | undefined;
  readonly security: TestSecurity | undefined;
  readonly containers: ContainerAddresses | undefined;
  /** Undefined without brokers. */
  readonly schemaRegistry: RunningSchemaRegistry | undefined;
  readonly registryControl: TestSchemaRegistry;
}

/** @internal Takes the cluster's ports, generates its credentials and starts its schema registry. */
export async function openEndpoints(
  {
    real,
    layout,
    machines,
  }: { readonly real: Env; readonly layout: Layout; readonly machines: LoopbackMachines },
  options: TestClusterOptions,
  inspector: () => Inspector,
): Promise<Endpoints> {
  const { port = 0, zookeeperPort = 0, schemaRegistryPort = 0 } = options;
  const { brokerIds, zookeeperIds, containers } = layout;
  let secured: SecuredBrokers | undefined;
  if (options.security) {
    const late = await import('./security/secured-brokers.ts');
    secured = new late.SecuredBrokers(real, options.security, layout);
  }
  await machines.takePorts(layout, {
    broker: wholeNumber('port', port, 0, 65_536 - brokerIds.length),
    zookeeper: wholeNumber('zookeeperPort', zookeeperPort, 0, 65_536 - zookeeperIds.length),
  });
  const blueprint = new Blueprint(layout, machines, secured);
  const { bootstrapServers } = blueprint;
  const security = secured?.publish(bootstrapServers, inspector);
  let containerUrl = '';
  const registryControl = new TestSchemaRegistry(() => schemaRegistry?.disconnect());
  // The registry runs in real time, outside the generations. The kit's client id keeps its requests out of faults
  // and recorded traffic.
  const startRegistry = (): Promise<RunningSchemaRegistry> =>
    startSchemaRegistry(real, {
      host: LOOPBACK,
      port: wholeNumber('schemaRegistryPort', schemaRegistryPort, 0, 65_535),
      kafka: () => ({
        bootstrapServers,
        clientId: KIT_CLIENT_ID,
        ...QUICK_RETRIES,
        ...security?.user('admin').options,
      }),
      async listen(address, serve) {
        const accept = registryControl.whileRunning(serve);
        if (containers && !secured) {
          const held = await machines.ports.take(0, { host: containers.bind });
          await machines.ports.net.listen({ port: held }, accept);
          containerUrl = `http://${addressOf({ host: containers.host, port: held })}`;
        }
        return real.net.listen(address, accept);
      },
    });
  const schemaRegistry = brokerIds.length > 0 ? await startRegistry() : undefined;
  return {
    blueprint,
    secured,
    security,
    schemaRegistry,
    registryControl,
    containers: containers && {
      bootstrapServers: blueprint.addressesOf('broker', 'container'),
      zookeeperConnect: secured ? null : blueprint.addressesOf('zookeeper', 'container'),
      schemaRegistryUrl: secured ? null : containerUrl,
    },
  };
}
