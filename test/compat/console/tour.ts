import type { Page } from 'playwright-core';

/** A browser in front of a console, and the cluster behind it. Tours share the cluster: each takes names of its own. */
export interface Stage {
  readonly page: Page;
  readonly make: 'ours' | 'Apache 3.9' | 'Apache 4.3';
  readonly bootstrapServers: string;
  /** Apache 4.3 has none. */
  readonly zookeeperConnect: string | undefined;
  /** Goes to what stands behind `#/`. */
  open(address: string): Promise<void>;
  /** Saves a picture, and fails where markup or marks of direction of users have got into the page or a field, or the page is wider than its window. */
  look(name: string): Promise<void>;
}

/** Uses one area of the console as a person does, by roles and labels; throws when anything is wrong. */
export interface Tour {
  readonly name: string;
  run(stage: Stage): Promise<void>;
}
