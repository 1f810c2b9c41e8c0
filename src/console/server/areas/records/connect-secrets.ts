import type { StoredRecord } from '../../../../clients/kafka/consumer/record-json.ts';
import { HIDDEN } from '../../../../security/secret-settings.ts';

/** Connect's config topic may have any name, so its records are recognized by their form. */
const SECRET_FORMS = [
  // Old versions of Kafka Connect wrap the value with its schema.
  { key: /^(?:connector|task)-/, value: /(?:^|"payload"\s*:)\s*\{\s*"properties"\s*:\s*\{/ },
  // Apache's workers sign their requests to each other with this key.
  { key: /^session-key$/, value: /"creation-timestamp"/ },
];
const KEY_PREFIX_BYTES = 16;

/** Hides the whole value, because only a connector's plugin knows which of its settings are passwords. */
export function withoutConnectSecrets(record: StoredRecord): StoredRecord {
  const { key, value } = record;
  if (key === null || value === null) return record;
  const prefix = key.toString('latin1', 0, KEY_PREFIX_BYTES);
  const isSecret = SECRET_FORMS.some((form) => form.key.test(prefix) && form.value.test(value.toString()));
  return isSecret ? { ...record, value: Buffer.from(HIDDEN) } : record;
}
