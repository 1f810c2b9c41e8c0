import type { Suite } from '../suite.ts';
import { expectedFailures } from './expected-failures.ts';

export const streamsSuite: Suite = {
  name: 'streams',
  title: 'Kafka Streams 3.9.2',
  minutes: 15,
  artifacts: [
    'org.apache.kafka:kafka_2.13:3.9.2',
    'org.apache.kafka:kafka_2.13:3.9.2:jar:test',
    'org.apache.kafka:kafka-clients:3.9.2',
    'org.apache.kafka:kafka-clients:3.9.2:jar:test',
    'org.apache.kafka:kafka-streams:3.9.2',
    'org.apache.kafka:kafka-streams:3.9.2:jar:test',
    'org.apache.kafka:kafka-server-common:3.9.2',
    'org.apache.kafka:kafka-server-common:3.9.2:jar:test',
    'org.apache.kafka:kafka-streams-test-utils:3.9.2',
    'org.apache.kafka:kafka-server:3.9.2',
    'org.apache.kafka:kafka-tools:3.9.2',
    'ch.qos.reload4j:reload4j:1.2.25',
    'org.junit.jupiter:junit-jupiter:5.13.1',
    'org.junit.platform:junit-platform-launcher:1.13.1',
    'org.mockito:mockito-junit-jupiter:5.20.0',
    'org.hamcrest:hamcrest:3.0',
  ],
  sourceFolders: ['streams'],
  quick: [],
  expectedFailures,
};
