import type { Suite } from '../suite.ts';
import { expectedFailures } from './expected-failures.ts';

export const kafka40Suite: Suite = {
  name: 'kafka40',
  title: 'Kafka 4.0.0',
  minutes: 15,
  artifacts: [
    'org.apache.kafka:kafka_2.13:4.0.0',
    'org.apache.kafka:kafka_2.13:4.0.0:jar:test',
    'org.apache.kafka:kafka-clients:4.0.0',
    'org.apache.kafka:kafka-clients:4.0.0:jar:test',
    'org.apache.kafka:kafka-server:4.0.0:jar:test',
    'org.apache.kafka:kafka-server-common:4.0.0:jar:test',
    'org.apache.kafka:kafka-metadata:4.0.0:jar:test',
    'org.apache.kafka:kafka-test-common-runtime:4.0.0',
    'org.junit.jupiter:junit-jupiter:5.10.2',
    'org.junit.platform:junit-platform-launcher:1.10.2',
    'org.mockito:mockito-junit-jupiter:5.20.0',
    'org.hamcrest:hamcrest:3.0',
    'com.fasterxml.jackson.core:jackson-databind:2.19.0',
    'com.fasterxml.jackson.core:jackson-core:2.19.0',
    'com.fasterxml.jackson.core:jackson-annotations:2.19.0',
  ],
  sourceFolders: ['kafka/stand-ins', 'kafka40'],
  extensions: ['suites.SkipDuplicates', 'suites.Wording'],
  quick: [],
  expectedFailures,
};
