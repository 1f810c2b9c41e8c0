import * as v from 'valibot';
import { read } from './call.ts';

/** What this console looks at, and may do. */
export interface About {
  /** Null where it was given none. */
  readonly bootstrapServers: string | null;
  readonly zookeeperConnect: string | null;
  readonly isReadOnly: boolean;
}

export const aboutCalls = {
  about: read(v.strictObject({})).gives<About>(),
};
