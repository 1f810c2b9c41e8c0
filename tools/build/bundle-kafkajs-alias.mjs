// The package that the `register` hook loads for `kafkajs`. OpenTelemetry's instrumentation patches a module
// only if its path ends in node_modules/kafkajs, and the package.json there has a version that it supports.
import { mkdirSync, writeFileSync } from 'node:fs';

const DIRECTORY = 'dist/alias/node_modules/kafkajs';

const MANIFEST = {
  name: 'kafkajs',
  version: '2.2.4',
  description: 'An alias of streamkeeper/kafkajs. It contains no code of kafkajs.',
  private: true,
  license: 'Apache-2.0',
  type: 'commonjs',
  main: 'index.js',
};

const INDEX = `"use strict";
module.exports = require("../../../bundle/kafkajs.js");
// Instrumentation that hooks only require() would miss an import of this file.
module.require(__filename);
`;

export function writeKafkajsAlias() {
  mkdirSync(DIRECTORY, { recursive: true });
  writeFileSync(`${DIRECTORY}/package.json`, `${JSON.stringify(MANIFEST, null, 2)}\n`);
  writeFileSync(`${DIRECTORY}/index.js`, INDEX);
}
