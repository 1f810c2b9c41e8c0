const SOURCES = [
  'UNKNOWN',
  'DYNAMIC_TOPIC_CONFIG',
  'DYNAMIC_BROKER_CONFIG',
  'DYNAMIC_DEFAULT_BROKER_CONFIG',
  'STATIC_BROKER_CONFIG',
  'DEFAULT_CONFIG',
  'DYNAMIC_BROKER_LOGGER_CONFIG',
  'DYNAMIC_CLIENT_METRICS_CONFIG',
  'DYNAMIC_GROUP_CONFIG',
] as const;

const TYPES = [
  'UNKNOWN',
  'BOOLEAN',
  'STRING',
  'INT',
  'SHORT',
  'LONG',
  'DOUBLE',
  'LIST',
  'CLASS',
  'PASSWORD',
] as const;

/** Where a configuration value is defined. */
export type ConfigSource = (typeof SOURCES)[number];
export type ConfigType = (typeof TYPES)[number];

export interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: ConfigSource;
}

export interface ConfigEntry {
  readonly name: string;
  /** Null if the value is sensitive or not set. */
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly isDefault: boolean;
  readonly isSensitive: boolean;
  readonly isReadOnly: boolean;
  /**
   * All definitions of this setting in order of precedence, starting with the effective one. Empty unless
   * requested.
   */
  readonly synonyms: readonly ConfigSynonym[];
  /** UNKNOWN from brokers before 2.6. */
  readonly type: ConfigType;
  /** Null unless requested. */
  readonly documentation: string | null;
}

interface EntryResponse {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly isDefault: boolean;
  readonly configSource: number;
  readonly isSensitive: boolean;
  readonly synonyms?: readonly { name: string; value: string | null; source: number }[];
  readonly configType?: number;
  readonly documentation?: string | null;
}

/** @internal */
export function configEntry(response: EntryResponse): ConfigEntry {
  // Version 0 only reports whether the value is the default.
  const source = response.isDefault ? 'DEFAULT_CONFIG' : sourceOf(response.configSource);
  return {
    name: response.name,
    value: response.value,
    source,
    isDefault: source === 'DEFAULT_CONFIG',
    isSensitive: response.isSensitive,
    isReadOnly: response.readOnly,
    synonyms: (response.synonyms ?? []).map(({ name, value, source }) => ({
      name,
      value,
      source: sourceOf(source),
    })),
    type: TYPES[response.configType ?? 0] ?? 'UNKNOWN',
    documentation: response.documentation ?? null,
  };
}

function sourceOf(code: number): ConfigSource {
  return SOURCES[code] ?? 'UNKNOWN';
}
