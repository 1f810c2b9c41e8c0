import type { DecodedRequest, Struct } from '../../../src/testkit/requests/subjects.ts';
import type { Api } from '../../../src/wire/kafka/apis.ts';
import { defaultOf } from '../../../src/wire/kafka/schema/defaults.ts';
import type { Fields, FieldType } from '../../../src/wire/kafka/schema/field.ts';
import { inVersions } from '../../../src/wire/kafka/schema/version-range.ts';

const IDS = ['AAAAAAAAAAAAAAAAAAAAAQ', 'AAAAAAAAAAAAAAAAAAAAAg'];
const NAMES = ['a', 'b'];

/** A request with two items in every list: topics, groups and all else are called `a` and `b`, and partitions 0 and 1. */
export function sampleRequest(api: Api, version: number): DecodedRequest {
  const sampleOf = (name: string, type: FieldType, index: number): unknown => {
    if (typeof type !== 'string') {
      return type.kind === 'array'
        ? [0, 1].map((at) => sampleOf(name, type.of, at))
        : structOf(type.fields, index);
    }
    if (type === 'string') return NAMES[index];
    if (type === 'uuid') return IDS[index];
    if (type === 'bigint64') return BigInt(index);
    if (name === 'resourceType') return 2;
    if (name === 'acks') return -1;
    return type.includes('nt') ? index : defaultOf({ type, versions: '0+', options: {} }).shared;
  };
  const structOf = (fields: Fields, index: number): Struct =>
    Object.fromEntries(
      Object.entries(fields)
        .filter(([, field]) => inVersions(field.versions, version))
        .map(([name, field]) => [name, sampleOf(name, field.type, index)]),
    );
  const codec = api.request.at(version);
  const request = codec.decode(codec.encode(structOf(api.request.fields, 0))) as Struct;
  return { api, version, request, topicName: (id) => NAMES[IDS.indexOf(id)] };
}
