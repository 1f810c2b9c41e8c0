import { AuthenticationError } from '../network/authentication-error.ts';
import { type NetworkError, OtherProtocolError } from '../network/network-error.ts';

/** A broker that is stopping closes a connection without a word, too; but not one after another. */
const MISMATCHES_TO_REPORT = 3;

/** Tells once of each broker that refuses a client, or seems to speak another security protocol. */
export class ConnectionTroubles {
  /** The last of them, unless a broker has answered since. */
  latest: NetworkError | undefined;
  private readonly report: (error: NetworkError) => void;
  /** How often in a row, by address. */
  private readonly counts = new Map<string, number>();

  constructor(report: (error: NetworkError) => void) {
    this.report = report;
  }

  /** A connection has ended, or was not made. */
  ended(address: string, error: NetworkError): void {
    // Both its owner and who waits for it hear of the end of a connection.
    if (error === this.latest) return;
    const isRefusal = error instanceof AuthenticationError;
    if (!isRefusal && !(error instanceof OtherProtocolError)) {
      this.counts.delete(address);
      return;
    }
    this.latest = error;
    const count = (this.counts.get(address) ?? 0) + 1;
    this.counts.set(address, count);
    if (count === (isRefusal ? 1 : MISMATCHES_TO_REPORT)) this.report(error);
  }

  responded(): void {
    this.latest = undefined;
  }
}
