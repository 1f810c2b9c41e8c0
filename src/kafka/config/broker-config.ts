import { resolve } from 'node:path';
import { closestWord } from '../../base/closest-word.ts';
import {
  type CheckedValue,
  type ConfigDef,
  type ConfigDefs,
  checkValue,
  checkValues,
  configValues,
} from '../../base/config-keys/config-def.ts';
import { ConfigError, invalidValue } from '../../base/config-keys/config-error.ts';
import { readableText } from '../../base/readable-text.ts';
import { isQuoted, shortened } from '../../base/text.ts';
import type { ConfigSources } from '../../env/config-sources.ts';
import {
  hasReference,
  isProviderKey,
  needsResolving,
  type ResolvedSettings,
  resolveConfigProviders,
} from '../../security/config-providers.ts';
import { parseSettingsFile, strayKeys } from '../../security/stray-settings.ts';
import { authorizerKeys, authorizerSettings, authorizerWarning } from './authorizer-config.ts';
import { allBrokerDefs, type BrokerValues } from './broker-defs/index.ts';
import { checkBrokerConfig } from './broker-rules.ts';
import { uncommentedServerProperties } from './config-comments.ts';
import {
  brokerSynonyms,
  definedKey,
  dynamicOnlyDefs,
  hasListenerPrefix,
  isDynamic,
  isPerBroker,
  needsListenerPrefix,
} from './dynamic-keys.ts';
import { inClear } from './dynamic-passwords.ts';
import { groupWarnings, servedAssignors } from './group-rules.ts';
import { KAFKA_4_BROKER_DEFAULTS, KAFKA_VERSION_KEY } from './kafka4-rules.ts';
import { checkKafka4Settings } from './kafka4-settings.ts';
import { type Listeners, resolveListeners } from './listeners.ts';
import { isLoopbackByDefault, LOOPBACK_LISTENERS } from './loopback-default.ts';
import { listenersAdvice } from './removed-address-keys.ts';
import { keepStricterTimestampLimit, topicDefaults } from './topic-config.ts';

/** The sources of raw config values. The first layer that has a key wins. */
export interface ConfigLayers {
  /** Set for this broker with AlterConfigs. */
  readonly dynamicBroker: ReadonlyMap<string, string>;
  /** Set for all brokers with AlterConfigs. */
  readonly dynamicDefault: ReadonlyMap<string, string>;
  /** From server.properties or options. */
  readonly static: ReadonlyMap<string, string>;
  /** @internal Replaces the defaults of these keys. */
  readonly defaults?: ReadonlyMap<string, string>;
  /** The keys of `static` whose values come from config providers and are hidden. */
  readonly provided?: ReadonlySet<string>;
  /** @internal Replaces the directories of `log.dirs`, which cannot express a path with a comma. */
  readonly logDirectories?: readonly string[];
  /** @internal Replaces provided values in an error with their references. */
  readonly redactInPlace?: (error: unknown) => unknown;
}

/** The frozen configuration of one broker, with every Kafka key in camel case. */
export type BrokerConfig = BrokerValues & {
  readonly layers: ConfigLayers;
  /** Values of all known keys with the text in which they are reported. */
  readonly checked: ReadonlyMap<string, CheckedValue>;
  /** `log.dirs`, else `log.dir`. */
  readonly logDirectories: readonly string[];
  readonly resolvedListeners: Listeners;
  /** The defaults for topic configs, derived from the broker's values. */
  readonly topicDefaults: ReadonlyMap<string, CheckedValue>;
};

/** One setting and its origin, for error messages. */
export interface GivenProperty {
  readonly key: string;
  readonly value: string;
  /** Such as `server.properties, line 12`. */
  readonly where: string;
}

export interface LoadedBrokerConfig {
  readonly config: BrokerConfig;
  /** One line each, for unknown keys and keys that have no effect. */
  readonly warnings: readonly string[];
}

const NO_LAYER: ReadonlyMap<string, string> = new Map();

/** The settings in a server.properties file. Throws PropertiesError. */
export function readServerProperties(content: Buffer, file: string): GivenProperty[] {
  return parseSettingsFile(uncommentedServerProperties(content, file).content, file).map(
    ({ key, value, line }) => ({
      key,
      value,
      where: `${file}, line ${line}`,
    }),
  );
}

/**
 * Builds a broker configuration; a later setting of a key overrides an earlier one. Throws a ConfigError that
 * names the setting's origin and the remedy.
 */
export function loadBrokerConfig(
  given: readonly GivenProperty[],
  sources?: ConfigSources,
  defaults?: ReadonlyMap<string, string>,
): LoadedBrokerConfig {
  const places = new Map(given.map(({ key, where }) => [key, where]));
  let resolved: ResolvedSettings | undefined;
  try {
    resolved = resolveConfigProviders(new Map(given.map(({ key, value }) => [key, value])), {
      sources,
      isUsed,
      keepsUnresolved: true,
    });
    const { values, written, redact, redactInPlace } = resolved;
    // Check listener keys now. Otherwise they are checked later, by code that would show the resolved value.
    for (const key of written.keys()) {
      const definition = definitionOf(key);
      if (definition !== undefined) checkValue(key, definition, values.get(key) ?? '');
    }
    const config = build({
      static: withIdSynonyms(values),
      dynamicDefault: NO_LAYER,
      dynamicBroker: NO_LAYER,
      ...(values.has(KAFKA_VERSION_KEY) && { defaults: KAFKA_4_BROKER_DEFAULTS }),
      ...(defaults && { defaults }),
      ...(written.size > 0 && { provided: new Set(withIdSynonyms(written).keys()), redactInPlace }),
    });
    authorizerSettings(values);
    return {
      config,
      warnings: [
        ...resolved.warnings,
        ...warningsOf(config, places),
        ...groupWarnings(config, config.checked).map(redact),
        ...checkKafka4Settings(config, values).map(redact),
      ],
    };
  } catch (error) {
    if (error instanceof ConfigError) throw located(resolved?.redactError(error) ?? error, given);
    throw error;
  }
}

function isUsed(key: string): boolean {
  const definition = definitionOf(key);
  if (definition !== undefined) return !definition.inert;
  return authorizerKeys.includes(key) || /^listener\.name\..*\.(?:ssl|sasl)\./.test(key);
}

/**
 * Apache's `DynamicBrokerConfig` (3.9) resolves references in dynamic settings, which lets a client with AlterConfigs
 * read the broker's files and environment.
 */
function dynamicReferences({ static: file, dynamicDefault, dynamicBroker }: ConfigLayers): ConfigError[] {
  return [...dynamicDefault, ...dynamicBroker]
    .filter(([key, value]) => hasReference(value, file, dynamicDefault, dynamicBroker) && isUsed(key))
    .map(
      ([key]) =>
        new ConfigError(
          `${key} refers to a config provider, which works only in server.properties: set it there, or specify the value itself`,
          key,
        ),
    );
}

/**
 * Returns the configuration with dynamic settings applied. An invalid entry, possible only if written to
 * ZooKeeper directly, is skipped with a warning. Throws ConfigError if the settings conflict.
 */
export function withDynamicConfig(
  config: BrokerConfig,
  dynamicDefault: ReadonlyMap<string, string>,
  dynamicBroker: ReadonlyMap<string, string>,
): LoadedBrokerConfig {
  const warnings: string[] = [];
  const before = [config.layers.dynamicDefault, config.layers.dynamicBroker];
  // The usual case at startup.
  if ([...before, dynamicDefault, dynamicBroker].every(({ size }) => size === 0)) return { config, warnings };
  const usable = (stored: ReadonlyMap<string, string>, isDefault: boolean): Map<string, string> => {
    const layer = inClear(config.passwordEncoderSecret, stored);
    for (const key of stored.keys()) {
      const problem = dynamicProblem(key, layer.get(key), isDefault);
      if (problem === undefined) continue;
      warnings.push(`dynamic configuration is ignored: ${problem}`);
      layer.delete(key);
    }
    return layer;
  };
  const layers = {
    ...config.layers,
    dynamicDefault: usable(dynamicDefault, true),
    dynamicBroker: usable(dynamicBroker, false),
  };
  for (const { message } of dynamicReferences(layers))
    warnings.push(`${message}. The text is used as written`);
  return { config: buildBrokerConfig(layers), warnings };
}

/** Why a value in ZooKeeper cannot be used (`DynamicBrokerConfig.fromPersistentProps`, 3.9). */
export function dynamicProblem(
  key: string,
  value: string | undefined,
  isDefault: boolean,
): string | undefined {
  if (value === undefined)
    return `${key} cannot be decoded: start the broker with the password.encoder.secret that it was set with`;
  const definition = definitionOf(key);
  if (definition === undefined) return undefined;
  if (Object.hasOwn(allBrokerDefs, key) && !isDynamic(key)) return `${key} cannot be changed dynamically`;
  if (needsListenerPrefix(key)) return `${key} can only be set per listener: listener.name.NAME.${key}`;
  if (isDefault && isPerBroker(key)) return `${key} can only be set per broker`;
  try {
    checkValue(key, definition, value);
    return undefined;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.message;
  }
}

/** Looks up a key's definition, ignoring listener and mechanism prefixes. */
export function definitionOf(key: string): ConfigDef | undefined {
  const defs: ConfigDefs = allBrokerDefs;
  return defs[key] ?? dynamicOnlyDefs[key] ?? defs[definedKey(key)];
}

/** Builds a configuration from its layers. Throws ConfigError. */
export function buildBrokerConfig(layers: ConfigLayers): BrokerConfig {
  try {
    return build(layers);
  } catch (error) {
    throw layers.redactInPlace?.(error) ?? error;
  }
}

function build(layers: ConfigLayers): BrokerConfig {
  const reference = dynamicReferences(layers).find(({ key = '' }) => needsResolving(key, layers.static));
  if (reference !== undefined) throw reference;
  const given = givenValues(layers);
  if (given.get('streamkeeper.api.versions')?.trim() === '4.3' && !given.has('streamkeeper.transactions.v2'))
    given.set('streamkeeper.transactions.v2', 'on');
  if (isLoopbackByDefault(given)) given.set('listeners', LOOPBACK_LISTENERS);
  const checked = checkValues(allBrokerDefs, given);
  const values = configValues(allBrokerDefs, checked);
  const logDirectories = layers.logDirectories ?? logDirectoriesOf(values);
  const topics = topicDefaults(checked);
  keepStricterTimestampLimit(topics, layers);
  checkBrokerConfig(values, logDirectories, topics);
  const resolvedListeners = resolveListeners({
    listeners: values.listeners,
    advertisedListeners: values.advertisedListeners,
    listenerSecurityProtocolMap: values.listenerSecurityProtocolMap,
    interBrokerListenerName: values.interBrokerListenerName,
    securityInterBrokerProtocol: values.securityInterBrokerProtocol,
    controlPlaneListenerName: values.controlPlaneListenerName,
    securityInterBrokerProtocolGiven: given.has('security.inter.broker.protocol'),
  });
  const config = {
    ...values,
    groupConsumerAssignors: servedAssignors(values.groupConsumerAssignors),
    layers,
    checked,
    logDirectories,
    resolvedListeners,
    topicDefaults: topics,
  };
  // Inspecting a broker or its configuration must not print passwords.
  const shown = () =>
    [...checked].filter(([key]) => definitionOf(key)?.type !== 'PASSWORD' && !layers.provided?.has(key));
  const inspect = () => Object.fromEntries(shown().map(([key, { value }]) => [key, value]));
  return Object.freeze(
    Object.defineProperty(config, Symbol.for('nodejs.util.inspect.custom'), { value: inspect }),
  );
}

/** A dynamic setting overrides its synonyms in other units: log.retention.ms also hides minutes and hours. */
function givenValues(layers: ConfigLayers): Map<string, string> {
  const given = new Map([...(layers.defaults ?? []), ...layers.static]);
  for (const layer of [layers.dynamicDefault, layers.dynamicBroker]) {
    for (const [key, value] of layer) {
      const synonyms = hasListenerPrefix(key) ? [] : brokerSynonyms(key);
      for (const synonym of synonyms) given.delete(synonym);
      given.set(key, value);
    }
  }
  return given;
}

/** Absolute paths, as in LogManager, because the broker reports them to clients. */
function logDirectoriesOf({ logDirs, logDir }: BrokerValues): readonly string[] {
  const directories = (logDirs ?? logDir).split(',').map((directory) => directory.trim());
  return Object.freeze(
    directories.filter((directory) => directory !== '').map((directory) => resolve(directory)),
  );
}

/** The same setting under two names. */
const ID_KEYS = ['broker.id', 'node.id'];

function withIdSynonyms(layer: ReadonlyMap<string, string>): Map<string, string> {
  const both = new Map(layer);
  const brokerId = layer.get('broker.id');
  const nodeId = layer.get('node.id');
  if (brokerId === undefined && nodeId !== undefined) both.set('broker.id', nodeId);
  if (nodeId === undefined && brokerId !== undefined) both.set('node.id', brokerId);
  return both;
}

/** Adds the location, the value as written, and a remedy to an error. */
function located(error: ConfigError, given: readonly GivenProperty[]): ConfigError {
  const { key, reason } = error;
  if (key === undefined) return error;
  const written = writtenAs(key, given);
  if (written === undefined) {
    const mistyped = given.find((one) => definitionOf(one.key) === undefined && closestWord(one.key, [key]));
    const hint =
      mistyped === undefined ? '' : ` ${mistyped.where}: ${mistyped.key} is unknown: did you mean ${key}?`;
    return new ConfigError(`${error.message}${hint}`, key, reason);
  }
  const shown = shortened(readableText(written.value));
  if (reason !== undefined) {
    const { message } = written.key === key ? error : invalidValue(written.key, written.value, reason);
    const advice = isQuoted(written.value) ? 'Remove the quotes' : remedy(written.key);
    const readable = message.replace(shortened(written.value), () => shown);
    return new ConfigError(`${written.where}: ${readable}. ${advice}`, key, reason);
  }
  // An error from a rule across keys already contains its remedy.
  const isSecret = definitionOf(written.key)?.type === 'PASSWORD';
  const line = isSecret ? written.key : `${written.key}=${shown}`;
  const what = isQuoted(written.value) ? 'remove the quotes' : withoutKey(error.message, written.key);
  return new ConfigError(`${written.where}: ${line}: ${what}`, key);
}

/** Finds the setting that supplied a key's value, which may be a synonym or in another unit. */
function writtenAs(key: string, given: readonly GivenProperty[]): GivenProperty | undefined {
  const names = ID_KEYS.includes(key) ? [key, ...ID_KEYS] : [key, ...brokerSynonyms(key)];
  for (const name of names) {
    const found = given.findLast((one) => one.key === name);
    if (found !== undefined) return found;
  }
  return undefined;
}

function withoutKey(message: string, key: string): string {
  return message.startsWith(`${key}: `) ? message.slice(key.length + 2) : message;
}

function remedy(key: string): string {
  const definition = definitionOf(key);
  if (definition === undefined) return 'Correct or remove it';
  const wanted =
    definition.valid === undefined ? definition.type : `${definition.type} ${definition.valid.text}`;
  const fallback =
    definition.defaultText === null ? 'leave it unset' : `get the default ${definition.defaultText}`;
  return `Specify ${wanted}, or remove it to ${fallback}`;
}

/** Prefixes under which plug-ins find their own settings. */
const foreignPrefixes = ['listener.name.', 'rsm.config.', 'rlmm.config.', 'metric.reporter.'];

/** The keys in server.properties that may be parts of a secret, and must not be shown. */
export function strayBrokerKeys(layers: ConfigLayers): ReadonlyMap<string, string | undefined> {
  return strayKeys(layers.static, (key) => definitionOf(key) !== undefined || authorizerKeys.includes(key));
}

function warningsOf({ layers }: BrokerConfig, places: ReadonlyMap<string, string>): string[] {
  const warnings: string[] = [];
  const strays = strayBrokerKeys(layers);
  for (const [key, value] of layers.static) {
    const where = places.get(key);
    if (where === undefined || isProviderKey(key)) continue;
    const definition = definitionOf(key);
    if (strays.has(key)) {
      const owner = strays.get(key) ?? 'a value';
      warnings.push(
        `${where}: this is not a setting: if it is a comment, start it with #; if it belongs to ${owner}, end the line before it with \\`,
      );
      continue;
    }
    if (isQuoted(value))
      warnings.push(`${where}: the quotes are treated as part of the value of ${key}: remove them`);
    if (/^listener\.name\.[^.]*[A-Z][^.]*\.(?:.*\.)?(?:ssl|sasl|reauth)\./.test(key)) {
      warnings.push(`${where}: ${key} has no effect: write the listener's name in lowercase`);
    } else if (authorizerKeys.includes(key)) {
      const warning = authorizerWarning(key, layers.static);
      if (warning !== undefined) warnings.push(`${where}: ${warning}`);
    } else if (definition === undefined) {
      if (foreignPrefixes.some((prefix) => key.startsWith(prefix))) continue;
      const meant = closestWord(key, [...Object.keys(allBrokerDefs), ...authorizerKeys]);
      const advice = listenersAdvice(key, layers) ?? (meant && `did you mean ${meant}?`);
      const hint = advice === undefined ? '' : `: ${advice}`;
      warnings.push(
        `${where}: ${key} is not a configuration key of Kafka 3.9; it is kept but has no effect${hint}`,
      );
    } else if (definition.inert && value.trim() !== definition.defaultText) {
      warnings.push(`${where}: ${key} has no effect here`);
    } else if (key === 'log.dir' && value !== (layers.static.get('log.dirs') ?? value)) {
      warnings.push(`${where}: log.dir has no effect, because log.dirs is set: the logs are in log.dirs`);
    } else if (key === 'log.flush.interval.ms' && !layers.static.has('log.flush.scheduler.interval.ms')) {
      warnings.push(`${where}: ${key} has no effect without log.flush.scheduler.interval.ms: set that too`);
    }
  }
  return warnings;
}
