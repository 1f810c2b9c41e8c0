import protobuf from 'protobufjs';
import type { Budget, Source } from '../format.ts';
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

/** Two bytes are a message, which is made with room for all its fields, however many. */
function charge(namespace: protobuf.NamespaceBase, budget: Budget): void {
  for (const inner of namespace.nestedArray) {
    if (inner instanceof protobuf.Namespace || inner instanceof protobuf.Type) charge(inner, budget);
    if (!(inner instanceof protobuf.Type)) continue;
    const cost = inner.fieldsArray.reduce(
      (sum, field) => sum + (field.repeated || field.map ? 1 : 1 / 16) + ((field.jsonName?.length ?? 0) >> 6),
      1,
    );
    inner.setup = () => {
      const { decode } = protobuf.Type.prototype.setup.call(inner);
      inner.decode = (...all) => {
        budget.spend(cost);
        return decode.apply(inner, all);
      };
      return inner;
    };
  }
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
  charge(root, budget);
  return messages;
}
