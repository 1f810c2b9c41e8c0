import type { Timers } from '../../../../env/timers.ts';
import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import {
  InitializeShareGroupStateRequest,
  InitializeShareGroupStateResponse,
} from '../../../../wire/kafka/messages/83-initialize-share-group-state.ts';
import {
  ReadShareGroupStateRequest,
  ReadShareGroupStateResponse,
} from '../../../../wire/kafka/messages/84-read-share-group-state.ts';
import {
  WriteShareGroupStateRequest,
  WriteShareGroupStateResponse,
} from '../../../../wire/kafka/messages/85-write-share-group-state.ts';
import {
  DeleteShareGroupStateRequest,
  DeleteShareGroupStateResponse,
} from '../../../../wire/kafka/messages/86-delete-share-group-state.ts';
import {
  ReadShareGroupStateSummaryRequest,
  ReadShareGroupStateSummaryResponse,
} from '../../../../wire/kafka/messages/87-read-share-group-state-summary.ts';
import {
  bareAnswer,
  type ShareKey,
  type StateAnswer,
  type StateKeeper,
  type StateQuestion,
  type StateQuestions,
} from '../../../coordinator/share/state-requests.ts';
import type { BrokerLink } from '../../../inter-broker/broker-link.ts';

type Link = Pick<BrokerLink, 'request'>;
/** Has the fields of every question, so that one list serves all five requests. */
type Asked = StateQuestions['write'] & { readonly partition: number };

interface Body {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly Asked[] }[];
}

interface Results {
  readonly results: readonly { readonly partitions: readonly Partial<StateAnswer>[] }[];
}

const SEND: Record<StateQuestion, (link: Link, body: Body) => Promise<Results>> = {
  initialize: (link, body) =>
    link.request(
      { request: InitializeShareGroupStateRequest, response: InitializeShareGroupStateResponse },
      0,
      body,
    ),
  read: (link, body) =>
    link.request({ request: ReadShareGroupStateRequest, response: ReadShareGroupStateResponse }, 0, body),
  write: (link, body) =>
    link.request({ request: WriteShareGroupStateRequest, response: WriteShareGroupStateResponse }, 1, body),
  delete: (link, body) =>
    link.request({ request: DeleteShareGroupStateRequest, response: DeleteShareGroupStateResponse }, 0, body),
  summarize: (link, body) =>
    link.request(
      { request: ReadShareGroupStateSummaryRequest, response: ReadShareGroupStateSummaryResponse },
      1,
      body,
    ),
};

/** What goes into one request. */
interface Gathered {
  readonly question: StateQuestion;
  readonly groupId: string;
  readonly items: {
    readonly topicId: string;
    readonly asked: Asked;
    readonly answer: (answer: StateAnswer) => void;
  }[];
}

/**
 * The share coordinator of another broker. A broker answers one request of a connection at a time, and a write waits for replicas:
 * so there are several links, and what comes while all are taken gathers, by group and question.
 */
export class StateChannel implements StateKeeper {
  private readonly timers: Timers;
  private readonly free: Link[];
  private readonly gathered = new Map<string, Gathered>();
  private isDue = false;

  constructor(timers: Timers, links: readonly Link[]) {
    this.timers = timers;
    this.free = [...links];
  }

  ask<Q extends StateQuestion>(question: Q, key: ShareKey, details: StateQuestions[Q]): Promise<StateAnswer> {
    const { groupId, topicId, partition } = key;
    const name = `${question} ${groupId}`;
    const request = this.gathered.get(name) ?? { question, groupId, items: [] };
    this.gathered.set(name, request);
    if (!this.isDue) this.timers.soon(() => this.sendGathered());
    this.isDue = true;
    const asked = { partition, ...bareAnswer(), ...details };
    return new Promise((answer) => request.items.push({ topicId, asked, answer }));
  }

  private sendGathered(): void {
    this.isDue = false;
    for (const [name, request] of this.gathered) {
      const link = this.free.pop();
      if (link === undefined) return;
      this.gathered.delete(name);
      void this.send(link, request);
    }
  }

  private async send(link: Link, { question, groupId, items }: Gathered): Promise<void> {
    const topics = items.map(({ topicId, asked }) => ({ topicId, partitions: [asked] }));
    try {
      // Ours answer in the order of the request, and no other broker in ZooKeeper mode answers at all.
      const { results } = await SEND[question](link, { groupId, topics });
      for (const [at, { answer }] of items.entries()) {
        answer({
          ...bareAnswer(ErrorCode.INVALID_REQUEST, 'No state is kept under this group id.'),
          ...results[at]?.partitions[0],
        });
      }
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      const failed = bareAnswer(
        ErrorCode.COORDINATOR_NOT_AVAILABLE,
        `The share coordinator cannot be reached: ${reason}`,
      );
      // Those behind would each wait as long for the same, and the coordinator may be another by then.
      const behind = [...this.gathered.values()].flatMap((request) => request.items);
      this.gathered.clear();
      for (const { answer } of [...items, ...behind]) answer(failed);
    }
    this.free.push(link);
    this.sendGathered();
  }
}
