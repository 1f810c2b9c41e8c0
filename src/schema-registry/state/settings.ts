/** Compatibility settings and modes, of subjects and of the whole registry (subject null). */
import type { JsonObject } from '../../base/json.ts';
import { subjectRecord } from './records.ts';
import { notPermitted, RegistryError } from './registry-error.ts';
import { contextOf, type RegistryState, referredSubject } from './registry-state.ts';
import type { Plan } from './schema-store.ts';

const LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
];
const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'];
const POLICIES = ['STRICT', 'LENIENT'];
const DEFAULT_LEVEL = 'BACKWARD';
/** The context whose settings and mode apply to all others. */
const GLOBAL_CONTEXT = ':.__GLOBAL:';
/** Marks the level in a record as a copy of the inherited one. Karapace cannot load a CONFIG record without a level. */
const COPIED_LEVEL = 'streamkeeper.copiedLevel';
/** The settings besides the level, with their types. */
const SETTINGS = { normalize: 'boolean', alias: 'string', compatibilityGroup: 'string' } as const;
/** Ignoring these could drop a rule that encrypts fields, so they are refused. */
const UNSUPPORTED = ['defaultMetadata', 'overrideMetadata', 'defaultRuleSet', 'overrideRuleSet'];

/** Confluent's settings that cannot be changed here, with the values that describe this registry. */
const FIXED: JsonObject = { validateFields: false, validateRules: false, validateNewSchemas: true };
const SUPPORTED = ['compatibility', 'compatibilityPolicy', ...Object.keys(SETTINGS)];
const MAX_REPORTED_NAMES = 20;
const MAX_REPORTED_LENGTH = 100;

/** From the most general to the most specific. */
const scopesOf = (subject: string | null): (string | null)[] =>
  subject === GLOBAL_CONTEXT
    ? [subject]
    : [GLOBAL_CONTEXT, null, ...(subject === null ? [] : [contextOf(subject), subject])];

/** The settings that were set for exactly this scope. */
function storedConfig(state: RegistryState, scope: string | null): JsonObject {
  const { subject: _, [COPIED_LEVEL]: copied, ...config } = state.configs.get(scope) ?? {};
  const isSet = ([name, value]: [string, unknown]): boolean =>
    value !== null && !(name === 'compatibilityLevel' && value === copied);
  return Object.fromEntries(Object.entries(config).filter(isSet));
}

/** The level that the topic has for the whole registry. */
export function storedGlobalLevel(state: RegistryState): unknown {
  return (
    storedConfig(state, null).compatibilityLevel ?? storedConfig(state, GLOBAL_CONTEXT).compatibilityLevel
  );
}

/** The subject that an alias stands for: one of its own context, unless only the default context has that name. */
export function aliasTarget(state: RegistryState, subject: string): string | undefined {
  const alias = state.configs.get(subject)?.alias;
  if (typeof alias !== 'string' || alias === '') return undefined;
  const inContext = referredSubject(subject, { subject: alias });
  return !state.subjects.has(inContext) && state.subjects.has(alias) ? alias : inContext;
}

/** The names in a request or record that have a value, but no effect. */
export function ignoredNames(settings: JsonObject, acts: (name: string) => boolean): string[] {
  return Object.keys(settings)
    .filter((name) => settings[name] !== null && name !== 'subject' && !acts(name))
    .slice(0, MAX_REPORTED_NAMES)
    .map((name) => name.slice(0, MAX_REPORTED_LENGTH));
}

export function ignoredSettings(scope: string | null, settings: JsonObject): string[] {
  const isSubject = scope !== null && scope !== contextOf(scope);
  return ignoredNames(settings, (name) =>
    name === 'alias'
      ? isSubject
      : [...SUPPORTED, 'compatibilityLevel', COPIED_LEVEL].includes(name) || FIXED[name] === settings[name],
  );
}

/** The settings in effect, including inherited ones. */
export function configOf(state: RegistryState, subject: string | null): JsonObject {
  const configs = scopesOf(subject).map((scope) => storedConfig(state, scope));
  return Object.assign({ compatibilityLevel: state.defaultLevel ?? DEFAULT_LEVEL }, ...configs);
}

/** A subject's own settings. Throws if it has none. */
export function ownConfig(state: RegistryState, subject: string | null): JsonObject {
  if (subject === null) return configOf(state, null);
  const config = state.configs.get(subject);
  if (config !== undefined) {
    const { compatibilityLevel } = configOf(state, subject);
    return { ...(COPIED_LEVEL in config && { compatibilityLevel }), ...storedConfig(state, subject) };
  }
  throw new RegistryError(40408, `Subject '${subject}' does not have subject-level compatibility configured`);
}

export function modeOf(state: RegistryState, subject: string | null): string {
  const modes = scopesOf(subject).flatMap((scope) => state.modes.get(scope) ?? []);
  return modes.includes('READONLY_OVERRIDE') ? 'READONLY_OVERRIDE' : (modes.at(-1) ?? 'READWRITE');
}

/** A subject's own mode. Throws if it has none. */
export function ownMode(state: RegistryState, subject: string | null): string {
  const mode = subject === null ? modeOf(state, null) : state.modes.get(subject);
  if (mode !== undefined) return mode;
  throw new RegistryError(40409, `Subject '${subject}' does not have subject-level mode configured`);
}

export function requireWritable(state: RegistryState, subject: string | null): void {
  if (!modeOf(state, subject).startsWith('READONLY')) return;
  const name = subject === null ? 'The registry' : `Subject ${subject}`;
  throw notPermitted(`${name} is in read-only mode: set the mode to READWRITE first`);
}

export function requireSupported(config: JsonObject): void {
  const name = UNSUPPORTED.find((key) => (config[key] ?? null) !== null);
  if (name !== undefined)
    throw notPermitted(`The setting ${name} is not supported: remove it, and register it with each schema`);
}

function oneOf(value: unknown, choices: readonly string[], code: number, name: string): string {
  const choice = typeof value === 'string' ? value.toUpperCase() : '';
  if (choices.includes(choice)) return choice;
  throw new RegistryError(code, `Invalid ${name}. Valid values are ${choices.join(', ')}`);
}

/** Changes the settings that `request` has, and keeps the others. */
export function planConfig(
  state: RegistryState,
  subject: string | null,
  request: JsonObject,
): Plan<JsonObject> {
  requireSupported(request);
  const changes: Record<string, unknown> = {};
  for (const [name, type] of Object.entries(SETTINGS)) {
    const value = request[name] ?? undefined;
    if (value === undefined) continue;
    if (typeof value !== type) throw new RegistryError(422, `${name} must be a ${type}`);
    changes[name] = value;
  }
  const policy = request.compatibilityPolicy ?? undefined;
  if (policy !== undefined)
    changes.compatibilityPolicy = oneOf(policy, POLICIES, 42203, 'compatibility policy');
  for (const [name, value] of Object.entries(FIXED)) if (request[name] === value) changes[name] = value;
  const level = request.compatibility ?? request.compatibilityLevel ?? undefined;
  const keepsLevel = level === undefined && Object.keys(changes).length > 0;
  const ignored = ignoredSettings(subject, request);
  if (level === undefined && !keepsLevel && ignored.length > 0)
    throw new RegistryError(
      42203,
      `Not supported: ${ignored.join(', ')}. The settings are ${SUPPORTED.join(', ')}`,
    );
  const compatibility = keepsLevel ? undefined : oneOf(level, LEVELS, 42203, 'compatibility level');
  requireWritable(state, subject);
  const compatibilityLevel = compatibility ?? configOf(state, subject).compatibilityLevel;
  const stored = storedConfig(state, subject);
  const isCopy = (compatibility ?? stored.compatibilityLevel) === undefined;
  const value = {
    ...stored,
    ...changes,
    compatibilityLevel,
    ...(isCopy && { [COPIED_LEVEL]: compatibilityLevel }),
  };
  return { records: [subjectRecord('CONFIG', subject, value)], result: { compatibility, ...changes } };
}

export function planConfigDeletion(state: RegistryState, subject: string | null): Plan<JsonObject> {
  const result = ownConfig(state, subject);
  requireWritable(state, subject);
  return { records: state.configs.has(subject) ? [subjectRecord('CONFIG', subject, null)] : [], result };
}

export function planMode(
  state: RegistryState,
  subject: string | null,
  request: JsonObject,
  force: boolean,
): Plan<JsonObject> {
  const mode = oneOf(request.mode, MODES, 42204, 'mode');
  const isInUse = (name: string): boolean =>
    scopesOf(name).includes(subject) && state.latest(name) !== undefined;
  if (
    mode === 'IMPORT' &&
    !force &&
    modeOf(state, subject) !== mode &&
    [...state.subjects.keys()].some(isInUse)
  )
    throw notPermitted('Cannot import since found existing subjects: add ?force=true, which keeps them');
  return { records: [subjectRecord('MODE', subject, { mode })], result: { mode } };
}

/** `isRecursive` also deletes the modes of a context's subjects. */
export function planModeDeletion(
  state: RegistryState,
  subject: string | null,
  isRecursive: boolean,
): Plan<JsonObject> {
  const isDeleted = (scope: string | null): boolean =>
    scope === subject || (isRecursive && scope !== null && contextOf(scope) === (subject ?? ''));
  const records = [...state.modes.keys()]
    .filter(isDeleted)
    .map((scope) => subjectRecord('MODE', scope, null));
  return { records, result: { mode: (records.length > 0 ? modeOf : ownMode)(state, subject) } };
}
