import { ByteReader } from '../../base/byte-reader.ts';
import { ByteWriter } from '../../base/byte-writer.ts';
import { ErrorCode } from '../../wire/zookeeper/errors.ts';
import { type MultiResult, readMultiResponse, writeMultiResponse } from '../../wire/zookeeper/multi.ts';
import { OpCode } from '../../wire/zookeeper/op-codes.ts';
import { ExistsRequest, ReplyHeader, RequestHeader } from '../../wire/zookeeper/protocol.ts';
import { chosenParts, type OperationFilter, type SeenOperation } from './zookeeper-filter.ts';

/** What a server finds wrong with one operation. All other errors are about the request, the session or the server. */
const OF_OPERATIONS: ReadonlySet<number> = new Set([
  ErrorCode.BADARGUMENTS,
  ErrorCode.NONODE,
  ErrorCode.NOAUTH,
  ErrorCode.BADVERSION,
  ErrorCode.NOCHILDRENFOREPHEMERALS,
  ErrorCode.NODEEXISTS,
  ErrorCode.NOTEMPTY,
  ErrorCode.INVALIDACL,
  ErrorCode.QUOTAEXCEEDED,
]);

const failed = (err: number): MultiResult => ({ type: OpCode.error, response: { err } });

/**
 * An error where `FinalRequestProcessor` (3.9) puts it: in the header, but for that of an operation within a multi, which stands
 * among the results under a header without one.
 */
export class ErrorReply {
  readonly #seen: SeenOperation;
  readonly #code: number;
  /** Places within a multi; none where the header takes the error. */
  readonly #chosen: readonly number[];

  constructor(seen: SeenOperation, filter: OperationFilter, code: number) {
    this.#seen = seen;
    this.#code = code;
    this.#chosen = seen.parts.length > 0 && OF_OPERATIONS.has(code) ? chosenParts(filter, seen) : [];
  }

  /** Replies leave in the order of requests: the server is asked something harmless, and its reply takes the error. */
  inPlaceOf(request: Buffer): Buffer {
    if (this.#sparesOthers || this.#leavesWatch) return request;
    const header = RequestHeader.encode({ xid: request.readInt32BE(0), type: OpCode.exists });
    return Buffer.concat([header, ExistsRequest.encode({ path: '/', watch: false })]);
  }

  from(reply: Buffer): Buffer {
    const reader = new ByteReader(reply);
    const header = ReplyHeader.read(reader);
    const [first] = this.#chosen;
    if (first === undefined || (this.#sparesOthers && header.err !== ErrorCode.OK))
      return ReplyHeader.encode({ ...header, err: this.#code });
    const results = this.#sparesOthers
      ? readMultiResponse(reader).map((result, at) =>
          this.#chosen.includes(at) ? failed(this.#code) : result,
        )
      : this.#seen.parts.map((_, at) =>
          failed(at < first ? ErrorCode.OK : at === first ? this.#code : ErrorCode.RUNTIMEINCONSISTENCY),
        );
    const writer = new ByteWriter();
    ReplyHeader.write(writer, { ...header, err: ErrorCode.OK });
    writeMultiResponse(writer, results);
    return Buffer.concat(writer.chunks());
  }

  /** The one error upon which a client counts on its watch. */
  get #leavesWatch(): boolean {
    return this.#seen.operation === 'exists' && this.#code === ErrorCode.NONODE;
  }

  /** Reads fail each by itself. */
  get #sparesOthers(): boolean {
    return this.#seen.operation === 'multiRead' && this.#chosen.length > 0;
  }
}
