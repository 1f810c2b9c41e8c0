/** Turns the examples of the Java guide into test classes. */
import assert from 'node:assert/strict';
import type { Workspace } from '../../tools/workspace.ts';
import { readManual } from '../support/docs/manual.ts';
import { readBlocks } from '../support/docs/page.ts';

const GUIDE = 'docs/testing/java.md';

const HEAD = `package guide;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import streamkeeper.testkit.*;
import streamkeeper.testkit.spring.*;
`;

/** What the guide calls "your code". */
const SHOP = `package guide;

import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

record Shop(String servers) {
  void order(String item) {
    try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", item));
    }
  }
}
`;

/** An example is a class, an annotation of a class, a static field, or statements that start a cluster. */
function classOf(example: string, name: string): string {
  if (/^class /m.test(example)) return example;
  if (!example.includes(';'))
    return `${example}class ${name} {\n@Test void starts(TestCluster cluster) {}\n}\n`;
  if (/^static /m.test(example)) return `class ${name} {\n${example}}\n`;
  return `class ${name} {\n@Test void runs() {\n${example}cluster.close();\n}\n}\n`;
}

/** Writes the classes below `directory`, a source root in the workspace. */
export function writeGuideTests(workspace: Workspace, directory: string): void {
  const examples = readBlocks(GUIDE, readManual(GUIDE)).filter(({ language }) => language === 'java');
  assert.notEqual(examples.length, 0);
  workspace.dir(`${directory}/guide`);
  workspace.file(`${directory}/guide/Shop.java`, SHOP);
  for (const { text, line } of examples) {
    const name = /^class (\w+)/m.exec(text)?.[1] ?? `Line${line}Test`;
    workspace.file(`${directory}/guide/${name}.java`, HEAD + classOf(text, name));
  }
}
