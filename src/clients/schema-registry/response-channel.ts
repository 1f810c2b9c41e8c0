import { type Channel, channel } from 'node:diagnostics_channel';

export interface ResponseEvent {
  /** The registry's URL, without credentials. */
  readonly url: string;
  /** Aborted when the client is closed. */
  readonly closing: AbortSignal;
}

/** Tells the test kit which client has received a response. Not a public interface. */
export const responseChannel: Channel = channel('streamkeeper:internal:schema-registry:response');
