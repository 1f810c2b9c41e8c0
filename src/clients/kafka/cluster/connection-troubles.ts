import { AuthenticationError } from '../network/authentication-error.ts';
import { type NetworkError, OtherProtocolError } from '../network/network-error.ts';

/** A broker that is stopping closes a connection without a word, too; but not one after another. */
const SUSPICIONS_TO_TELL = 3;

/** Tells once of each broker that refuses a client, or seems to speak another security protocol. */
export class ConnectionTroubles {
  /** The last of them, unless a broker has answered since. */
  latest: NetworkError | undefined;
  private readonly tell: (error: NetworkError) => void;
  /** How often in a row, by address. */
  private readonly counts = new Map<string, number>();

  constructor(tell: (error: NetworkError) => void) {
    this.tell = tell;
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
    if (count === (isRefusal ? 1 : SUSPICIONS_TO_TELL)) this.tell(error);
  }

  answered(): void {
    this.latest = undefined;
  }
}
