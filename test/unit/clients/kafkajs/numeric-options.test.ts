import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withNumbers } from '../../../../src/clients/kafkajs/common/numeric-options.ts';
import type { Logger } from '../../../../src/clients/kafkajs/types/logging.ts';

class Settings {
  readonly #variables = { GROUP: 'billing', SESSION_MS: '45000', MIN_BYTES: undefined };

  get groupId() {
    return this.#variables.GROUP;
  }

  get sessionTimeout() {
    return this.#variables.SESSION_MS;
  }

  get minBytes() {
    return Number(this.#variables.MIN_BYTES);
  }

  brokers() {
    return [this.#variables.GROUP];
  }
}

it("the facade's options can come from a class with private fields and getters of unset variables", () => {
  const options = withNumbers(new Settings(), {} as Logger);
  assert.deepEqual(
    [options.groupId, options.sessionTimeout, options.minBytes, options.brokers(), 'groupId' in options],
    ['billing', 45_000, undefined, ['billing'], true],
  );
});

it("the methods of Object see the facade's converted options", () => {
  const options = withNumbers({ sessionTimeout: '45000' }, {} as Logger);
  assert.equal(options.valueOf(), options);
});
