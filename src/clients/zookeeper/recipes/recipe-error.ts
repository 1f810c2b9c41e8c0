export type RecipeErrorCode =
  /** The claim or place in the queue was lost: the session ended, or another client deleted the node. */
  | 'LOST'
  /** Another client holds the id or resource. */
  | 'TAKEN'
  /** The node holds data that the recipe did not write. */
  | 'FOREIGN_DATA';

/** A recipe failure. Errors from ZooKeeper itself are thrown as ZooKeeperError. */
export class RecipeError extends Error {
  override name = 'RecipeError';
  readonly code: RecipeErrorCode;
  readonly path: string;
  /** Whether the same call may succeed later. */
  readonly retriable: boolean;

  constructor(code: RecipeErrorCode, path: string, text: string) {
    super(`${code}: ${text} (${path})`);
    this.code = code;
    this.path = path;
    this.retriable = code !== 'FOREIGN_DATA';
  }
}
