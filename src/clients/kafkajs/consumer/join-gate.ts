/**
 * Keeps joins and other requests to the coordinator apart, for members that go on working while they join. A request
 * behind a join would wait on its connection for all members, and then name a generation that is over.
 */
export class JoinGate {
  private readonly underWay = new Set<Promise<unknown>>();
  private joining: Promise<unknown> | undefined;

  get isClosed(): boolean {
    return this.joining !== undefined;
  }

  /** Joins when the requests under way are answered; later ones wait for its end. */
  async closeFor(join: () => Promise<void>): Promise<void> {
    const joined = Promise.allSettled(this.underWay).then(join);
    this.joining = Promise.allSettled([joined]);
    try {
      await joined;
    } finally {
      this.joining = undefined;
    }
  }

  async pass<T>(request: () => Promise<T>): Promise<T> {
    while (this.joining !== undefined) await this.joining;
    const answer = request();
    this.underWay.add(answer);
    try {
      return await answer;
    } finally {
      this.underWay.delete(answer);
    }
  }
}
