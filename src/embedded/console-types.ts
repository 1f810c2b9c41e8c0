import type { SchemaRegistryOptions } from '../clients/schema-registry/options.ts';

/** Refines `console: true`. */
export interface ConsoleStartOptions {
  /** 0: any free one. Default 9480, and a free one where that is taken or the broker's port is 0. */
  port?: number | undefined;
  /** Interface to bind. Default 127.0.0.1, whatever that of the servers is. */
  host?: string | undefined;
  /** Refuses every change. */
  readOnly?: boolean | undefined;
  /** What the page has to show: 16 characters or more. Made at random for secured servers, and for any host but loopback. */
  token?: string | undefined;
  /** For records in Avro, Protobuf and JSON Schema. */
  schemaRegistry?: SchemaRegistryOptions | undefined;
}
