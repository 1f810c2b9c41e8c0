import type { Settings } from '../core/config.ts';

/** The task settings of a sink that reads no keys, so that the worker's key converter does not refuse records for them. */
export function ignoringKeys(settings: Settings): Settings {
  const isKeyUsed = settings.transforms?.trim() || settings['key.converter']?.trim();
  return isKeyUsed ? {} : { 'key.converter': 'org.apache.kafka.connect.storage.StringConverter' };
}
