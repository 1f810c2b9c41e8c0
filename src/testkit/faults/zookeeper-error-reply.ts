import { ByteReader } from '../../base/byte-reader.ts';
import { ByteWriter } from '../../base/byte-writer.ts';
import { ErrorCode } from '../../wire/zookeeper/errors.ts';
import { type MultiResult, readMultiResponse, writeMultiResponse } from '../../wire/zookeeper/multi.ts';
import { OpCode } from '../../wire/zookeeper/op-codes.ts';
import { ExistsRequest, ReplyHeader, RequestHeader } from '../../wire/zookeeper/protocol.ts';
import { chosenParts, type OperationFilter, type SeenOperation } from './zookeeper-filter.ts';

/** Errors that apply to a single operation. All others apply to the request, the session or the server. */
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
 * Places an error as `FinalRequestProcessor` (3.9) does: in the reply header or, for an operation within a
 * multi, in the results under an OK header.
 */
export class ErrorReply {
  readonly #seen: SeenOperation;
  readonly #code: number;
  /** Indexes of the selected operations in a multi. Empty if the error goes in the header. */
  readonly #chosen: readonly number[];

  constructor(seen: SeenOperation, filter: OperationFilter, code: number) {
    this.#seen = seen;
    this.#code = code;
    this.#chosen = seen.parts.length > 0 && OF_OPERATIONS.has(code) ? chosenParts(filter, seen) : [];
  }

  /**
   * Replies must stay in request order, so the server gets a harmless substitute request whose reply then
   * carries the error.
   */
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

  /** NONODE from `exists` is the only error after which a client expects its watch to be set. */
  get #leavesWatch(): boolean {
    return this.#seen.operation === 'exists' && this.#code === ErrorCode.NONODE;
  }

  /** The reads in a multiRead fail independently. */
  get #sparesOthers(): boolean {
    return this.#seen.operation === 'multiRead' && this.#chosen.length > 0;
  }
}
