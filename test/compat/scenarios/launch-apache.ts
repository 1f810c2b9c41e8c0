import { join } from 'node:path';
import { openLauncher } from '../../support/launch/launcher.ts';
import { broker, consumer, type Program, zookeeper } from '../../support/launch/programs.ts';
import { WAYS } from '../../support/launch/ways.ts';
import type { Scenario } from '../scenario.ts';

/** The JVM exits with 128 plus the number of SIGHUP or SIGTERM. */
const exitCodes = [129, 143];
const CLASSES: Readonly<Record<string, Program>> = {
  'org.apache.zookeeper.server.quorum.QuorumPeerMain': {
    ...zookeeper,
    exitCodes,
    ready: /ZooKeeper audit is/,
  },
  'kafka.Kafka': { ...broker, exitCodes, ready: /\[KafkaServer id=\d+\] started/ },
  'org.apache.kafka.tools.consumer.ConsoleConsumer': { ...consumer, exitCodes },
};

export const launchApacheScenario: Scenario = {
  name: "launch table on Apache's programs",
  shows:
    'they survive or stop under nohup, setsid, a closed terminal and closed streams as the table expects of ours',
  fullOnly: true,
  plan: { minutes: 4 },
  async run({ toolbox, say }) {
    const log4j = `-Dlog4j.configuration=file:${join(toolbox.sources, 'java/server-log4j.properties')}`;
    const java = [await toolbox.program('java', ['-version']), '-Xmx512m', '-XX:TieredStopAtLevel=1', log4j];
    const classPath = await toolbox.apache();
    const launcher = await openLauncher();
    let count = 0;
    try {
      for (const [mainClass, program] of Object.entries(CLASSES))
        for (const way of WAYS.filter(({ needsScript }) => !needsScript)) {
          // Apache's consumer notices that its reader has exited only when it next prints a record.
          if (program.onlyPrints && way.event === 'the reader of the output exits') continue;
          if (way.onlyBroker && program.name !== broker.name) continue;
          say(`${program.name} ${way.name}`);
          await launcher.launch(program, way, [...java, '-cp', classPath, mainClass]);
          count++;
        }
    } finally {
      await launcher.close();
    }
    return `${count} rows`;
  },
};
