import type { Suite } from '../suite.ts';
import { expectedFailures } from './expected-failures.ts';

export const curatorSuite: Suite = {
  name: 'curator',
  title: 'Curator 5.9.0',
  minutes: 10,
  artifacts: [
    'org.apache.curator:curator-recipes:5.9.0',
    'org.apache.curator:curator-recipes:5.9.0:jar:tests',
    'org.apache.curator:curator-framework:5.9.0:jar:tests',
    'org.apache.curator:curator-test:5.9.0',
    'org.apache.commons:commons-math:2.2',
    'org.assertj:assertj-core:3.23.1',
    'org.awaitility:awaitility:4.1.1',
    'com.fasterxml.jackson.core:jackson-databind:2.19.0',
    'org.junit.jupiter:junit-jupiter:5.13.1',
    'org.junit.jupiter:junit-jupiter-api:5.13.1',
    'org.junit.platform:junit-platform-launcher:1.13.1',
  ],
  sourceFolders: ['curator'],
  quick: [],
  expectedFailures,
};
