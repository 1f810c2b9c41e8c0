import * as v from 'valibot';
import { read } from './call.ts';

/** The clusters that this console is connected to, and its mode. */
export interface About {
  /** Null if not configured. */
  readonly bootstrapServers: string | null;
  readonly zookeeperConnect: string | null;
  readonly hasSchemaRegistry: boolean;
  readonly hasConnect: boolean;
  readonly isReadOnly: boolean;
  /** Set only by `streamkeeper lab`. */
  readonly isLab?: true;
}

export const aboutCalls = {
  about: read(v.strictObject({})).gives<About>(),
};
