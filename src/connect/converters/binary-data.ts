/** Debezium's BinaryDataConverter, for outbox payloads that are already serialized. */
import { isUint8Array } from 'node:util/types';
import { string } from '../../base/config-keys/config-def.ts';
import { configProblems, parseConfig, withPrefix } from '../core/config.ts';
import { DataError } from '../core/errors.ts';
import { type ConverterPlugin, converter } from '../core/plugin.ts';
import type { Schema } from '../core/record.ts';
import { JsonConverter } from './json.ts';
import { StringConverter } from './simple.ts';
import { bufferOf, isNull } from './values.ts';

const DELEGATE = 'delegate.converter.type';
const OPTIONAL_BYTES: Schema = { type: 'bytes', optional: true };

function delegateNamed(type: string): ConverterPlugin | undefined {
  const plugins: ConverterPlugin[] = [JsonConverter, StringConverter];
  return plugins.find(({ name }) => type.split('.').at(-1) === name);
}

export const BinaryDataConverter = converter({
  name: 'BinaryDataConverter',
  config: {
    [DELEGATE]: string('', {
      doc: 'JsonConverter or StringConverter, for values that are not bytes, such as heartbeats.',
    }),
  },
  validate({ delegateConverterType }, { settings }) {
    if (delegateConverterType === '') return [];
    const plugin = delegateNamed(delegateConverterType);
    if (plugin === undefined)
      return [{ key: DELEGATE, message: `${DELEGATE} must be JsonConverter or StringConverter.` }];
    return configProblems(plugin.config, withPrefix(settings, `${DELEGATE}.`)).map(({ key, message }) => ({
      key: `${DELEGATE}.${key}`,
      message,
    }));
  },
  async create({ delegateConverterType }, context) {
    const plugin = delegateNamed(delegateConverterType);
    const settings = withPrefix(context.settings, `${DELEGATE}.`);
    const delegate = await plugin?.create(parseConfig(plugin.config, settings), { ...context, settings });
    return {
      fromConnect(topic, schema, value) {
        if (isNull(schema) || schema.type === 'bytes') {
          if (isNull(value)) return null;
          if (isUint8Array(value)) return bufferOf(value);
        }
        if (delegate === undefined)
          throw new DataError(`BinaryDataConverter needs ${DELEGATE} for a value that is not bytes`);
        return delegate.fromConnect(topic, schema, value);
      },
      toConnect: (_topic, value) => ({ schema: OPTIONAL_BYTES, value }),
    };
  },
});
