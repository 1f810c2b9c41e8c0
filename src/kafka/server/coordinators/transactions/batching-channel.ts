interface Waiting<Q, A> {
  readonly question: Q;
  readonly settle: (response: A | undefined) => void;
}

export interface BatchingOptions<K, Q, A> {
  /** The key that matches a response to its request. */
  readonly keyOf: (question: Q) => K;
  /** Sends one batch. Never rejects: entries without a response are omitted. */
  readonly ask: (questions: Q[]) => Promise<ReadonlyMap<K, A>>;
}

/**
 * Sends requests to one broker, one batch at a time. Requests that arrive meanwhile form the next batch, with
 * each key at most once.
 */
export class BatchingChannel<K, Q, A> {
  private readonly options: BatchingOptions<K, Q, A>;
  private waiting: Waiting<Q, A>[] = [];
  private isBusy = false;

  constructor(options: BatchingOptions<K, Q, A>) {
    this.options = options;
  }

  /** Resolves to undefined if no response arrives. */
  send(question: Q): Promise<A | undefined> {
    return new Promise((settle) => {
      this.waiting.push({ question, settle });
      void this.work();
    });
  }

  private async work(): Promise<void> {
    if (this.isBusy) return;
    this.isBusy = true;
    while (this.waiting.length > 0) {
      const now = new Map<K, Waiting<Q, A>>();
      const later: Waiting<Q, A>[] = [];
      for (const each of this.waiting) {
        const key = this.options.keyOf(each.question);
        if (now.has(key)) later.push(each);
        else now.set(key, each);
      }
      this.waiting = later;
      const responses = await this.options.ask(Array.from(now.values(), ({ question }) => question));
      for (const [key, { settle }] of now) settle(responses.get(key));
    }
    this.isBusy = false;
  }
}
