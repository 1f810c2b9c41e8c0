import protobuf from 'protobufjs';
import type { Budget, Source } from '../common/format.ts';
import { addWellKnown, commonFile } from './built-in.ts';

export interface Message {
  /** With its package. */
  readonly name: string;
  readonly type: protobuf.Type;
  /** Its place among the messages of the file, then among those of each message that it lies in. */
  readonly indexes: readonly number[];
}

function messagesIn(namespace: protobuf.NamespaceBase, outer: readonly number[]): Message[] {
  return namespace.nestedArray
    .filter(
      (inner): inner is protobuf.Type => inner instanceof protobuf.Type && !('group' in inner && inner.group),
    )
    .flatMap((type, at) => {
      const indexes = [...outer, at];
      return [{ name: type.fullName.slice(1), type, indexes }, ...messagesIn(type, indexes)];
    });
}

function typesIn(namespace: protobuf.NamespaceBase): protobuf.Type[] {
  return namespace.nestedArray.flatMap((inner) => {
    if (inner instanceof protobuf.Type) return [inner, ...typesIn(inner)];
    return inner instanceof protobuf.Namespace ? typesIn(inner) : [];
  });
}

/** Names and symbols are printed anew for each value that has them: long ones cost as several values do. */
function costOf({ jsonName = '', resolvedType }: protobuf.Field): number {
  const symbols = resolvedType instanceof protobuf.Enum ? Object.keys(resolvedType.values) : [];
  return 1 + (symbols.reduce((most, { length }) => Math.max(most, length), jsonName.length) >> 6);
}

/** Two bytes are a message, which is made with all its fields, however many. */
function charge(type: protobuf.Type, budget: Budget): void {
  type.setup = () => {
    const { decode } = protobuf.Type.prototype.setup.call(type);
    const cost = type.fieldsArray.reduce((sum, field) => sum + costOf(field), 1);
    const lists = type.fieldsArray
      .filter((field) => field.repeated && !(field.resolvedType instanceof protobuf.Type))
      .map((field) => [field.name, costOf(field)] as const);
    type.decode = (...all) => {
      budget.spend(cost);
      const message = decode.apply(type, all);
      for (const [name, each] of lists) budget.spend(each * Reflect.get(message, name).length);
      return message;
    };
    return type;
  };
}

/** Stands for what an `Any` holds where the schema does not know its type: the bytes, under `@value`. */
function unknownType(): protobuf.Type {
  const text = 'syntax = "proto3"; message Unknown { bytes value = 1 [json_name = "@value"]; }';
  const type = protobuf.parse(text).root.resolveAll().lookupType('Unknown');
  return Object.assign(type, {
    decode: (value: Uint8Array) => ({ value }),
    encode: ({ value = Buffer.alloc(0) }) => ({ finish: () => value }),
  });
}

/** The messages that a file declares, in their order. Whatever they decode is paid from `budget`. */
export function parseProto(text: string, referred: readonly Source[], budget: Budget): Message[] {
  const root = new protobuf.Root();
  const imports = new Set<string>();
  const parse = (source: string) => {
    const tokens = protobuf.tokenize(source, false);
    for (let token = tokens.next(); token !== null; token = tokens.next()) {
      // The library would leave such a field out without a word.
      if (token === '__proto__') throw new Error('nothing can be named __proto__');
    }
    const file = protobuf.parse(source, root, { keepCase: true });
    for (const path of [...(file.imports ?? []), ...(file.weakImports ?? [])]) imports.add(path);
    return file;
  };
  // Before the imports, which may add to the same package.
  const { package: name } = parse(text);
  const messages = messagesIn(name ? root.define(name) : root, []);
  const texts = new Map(referred.map((source) => [source.name, source.text]));
  for (const path of imports) {
    // One that only has options, as confluent/meta.proto does, is not missed; a type that is, is named below.
    const source = addWellKnown(root, path) ? undefined : (texts.get(path) ?? commonFile(path));
    if (source !== undefined) parse(source);
  }
  root.resolveAll();
  const types = new Map(typesIn(root).map((type) => [type.fullName.slice(1), type]));
  for (const type of types.values()) charge(type, budget);
  // Asked with the names that records have in an `Any`, all of which the library's own would remember.
  let unknown: protobuf.Type | undefined;
  root.lookupType = (path) => {
    unknown ??= unknownType();
    return types.get(String(path)) ?? unknown;
  };
  return messages;
}
