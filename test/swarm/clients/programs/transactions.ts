import { isKafkaError, isRetriable, KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import type { SimRandom } from '../../../../src/env/sim/sim-random.ts';
import type { Call } from '../call.ts';
import { CallbackError, type ClientProcess, isClientError } from '../client-process.ts';
import { inRange, pick, weighted } from '../draw.ts';
import type { ClientProgram, ProgramRun } from '../program.ts';
import { STABLE_TOPIC, TOPICS, type World } from '../world.ts';
import { describeOptions, drawProducerOptions, type Options } from './producing/options.ts';
import { untilSuccess } from './producing/retry.ts';
import { Client, drawSend, type SendPlan, Sends } from './producing/sends.ts';
import { ModelTransaction, TransactionModel } from './producing/transaction-model.ts';

const WRITES = ['Produce', 'AddPartitionsToTxn', 'AddOffsetsToTxn', 'TxnOffsetCommit', 'EndTxn'] as const;

export const transactionsProgram: ClientProgram = {
  name: 'transactions',
  apis: [...WRITES, 'InitProducerId', 'Metadata', 'FindCoordinator'],
  needsRecords: false,
  brokerSettings: (random) => (random.chance(0.5) ? { 'message.max.bytes': '1000' } : {}),
  build: (world, random) => new TransactionsRun(world, random),
};

class TransactionalClient extends Client {
  /** The transaction that was begun last. */
  transaction = new ModelTransaction();
  /** The producers that were initialized when `initTransactions` was first called. */
  predecessors: readonly TransactionalClient[] | undefined;
  isInitialized = false;
  isFenced = false;
}

interface App {
  readonly process: ClientProcess;
  readonly options: Options;
  client: TransactionalClient;
}

/** A step within a transaction. */
interface Action {
  readonly text: string;
  run(client: TransactionalClient, transaction: ModelTransaction): Promise<unknown>;
}

/** A call of `initTransactions` that timed out may have succeeded since, and a transaction may have failed. */
function unlessInitialized(error: unknown): void {
  if (!isKafkaError(error, 'INVALID_STATE') && !isKafkaError(error, 'TRANSACTION_ABORTABLE')) throw error;
}

/** Producers in two processes that share one transactional id. */
class TransactionsRun implements ProgramRun {
  readonly description: string;
  private readonly world: World;
  private readonly sends: Sends;
  private readonly model: TransactionModel;
  private readonly apps: readonly [App, App];
  private readonly clients: TransactionalClient[] = [];
  private readonly strayChance: number;
  /** The weights of single calls, which mostly meet the wrong state, and of takeovers; the chance of a request fault. */
  private readonly weights: { readonly single: number; readonly takeover: number; readonly fault: number };

  constructor(world: World, random: SimRandom) {
    this.world = world;
    this.sends = new Sends(world);
    this.model = new TransactionModel(world);
    const drawApp = (name: string): App => {
      const process = world.process(name);
      const options = {
        ...drawProducerOptions(world, process, random),
        transactionalId: 'id',
        transactionTimeoutMs: inRange(random, 2000, 60_000),
      };
      return { process, options, client: this.create(process, options) };
    };
    this.apps = [drawApp('app1'), drawApp('app2')];
    this.strayChance = random.chance(0.5) ? 0 : random.between(0, 0.3);
    this.weights = {
      single: pick(random, [0, 0.3, 3]),
      takeover: pick(random, [0, 0.3, 1]),
      fault: pick(random, [0, 0.1, 0.25]),
    };
    this.description = this.apps.map(({ options }) => describeOptions(options)).join('; ');
  }

  async start(): Promise<void> {
    const { process, client } = this.apps[0];
    await untilSuccess(this.world, process, 'the first producer is initialized', () => this.init(client));
  }

  drawCall(random: SimRandom): Call {
    const { single, takeover, fault } = this.weights;
    if (random.chance(fault))
      return this.world.requestFaults.drawCall(random, [...WRITES, 'Produce', 'EndTxn']);
    const app = random.chance(takeover / 3) ? pick(random, this.apps) : this.apps[0];
    const action = this.drawWrite(random);
    const work = this.drawWork(random);
    const closing = random.chance(0.5) ? {} : { timeoutMs: inRange(random, 0, 2000) };
    type Run = (client: TransactionalClient) => unknown;
    const replace: Run = () => {
      app.client = this.create(app.process, app.options);
      return this.init(app.client);
    };
    const restart: Run = (client) => {
      app.process.restart();
      return replace(client);
    };
    const close: Run = (client) => this.sends.drain(client, () => client.producer.close(closing));
    const [text, run] = weighted<readonly [string, Run]>(random, [
      [8, [`transaction(${work.text})`, (client) => this.transaction(client, work)]],
      [4, [`begin; try { ${work.text}; commit } catch { abort }`, (client) => this.byHand(client, work)]],
      [2 * single, ['beginTransaction()', (client) => this.begin(client)]],
      [4 * single, [action.text, (client) => action.run(client, client.transaction)]],
      [1.5 * single, ['commitTransaction()', (client) => this.commit(client)]],
      [single, ['abortTransaction()', (client) => this.abort(client)]],
      [0.3 * single, ['flush()', (client) => this.sends.drain(client, () => client.producer.flush())]],
      [0.3 * single, ['initTransactions()', (client) => this.init(client)]],
      [takeover, ['producer = new Producer(); initTransactions()', replace]],
      [0.3 * takeover, ['kill -9; producer = new Producer(); initTransactions()', restart]],
      [0.3 * takeover, [`close(${JSON.stringify(closing)})`, close]],
    ]);
    return { process: app.process, text, run: () => run(app.client) };
  }

  async settle(): Promise<void> {
    const { world, sends, model } = this;
    const app = this.apps[0];
    const last: Action = {
      text: '',
      run: async (client, transaction) => {
        for (const target of world.partitions())
          await this.send(client, transaction, { text: '', targets: [target] });
      },
    };
    // The producer is replaced only for the reasons that its documentation gives.
    await untilSuccess(world, app.process, 'a transaction commits', async () => {
      const { client } = app;
      try {
        if (!client.isInitialized) await this.init(client).catch(unlessInitialized);
        await this.transaction(client, last);
      } catch (error) {
        const isFatal = ['PRODUCER_FENCED', 'INVALID_TXN_STATE', 'CLOSED'] as const;
        if (isFatal.some((code) => isKafkaError(error, code)))
          app.client = this.create(app.process, app.options);
        else if (isKafkaError(error, 'INVALID_STATE')) await this.commit(client);
        throw error;
      }
    });
    for (const client of this.clients.filter(({ isAlive }) => isAlive))
      await untilSuccess(world, client.process, 'a producer closes', () => client.producer.close());
    await world.eventually('every send settles', () => sends.unsettled());
    await world.eventually('a committed transaction is complete', () => model.missing());
    sends.judgeEnd();
    model.judgeEnd();
  }

  counts(): { answers: number; commits: number } {
    return { answers: this.sends.acknowledged, commits: this.model.commits };
  }

  private create(process: ClientProcess, options: Options): TransactionalClient {
    const client = new TransactionalClient(process, options);
    this.clients.push(client);
    return client;
  }

  private drawWrite(random: SimRandom): Action {
    if (random.chance(0.75)) {
      const plan = drawSend(random, this.strayChance);
      return { text: plan.text, run: (client, transaction) => this.send(client, transaction, plan) };
    }
    const topic = random.chance(this.strayChance) ? pick(random, TOPICS) : STABLE_TOPIC;
    return {
      text: `sendOffsets(${topic}-0)`,
      run: async ({ producer }, transaction) => {
        const offset = this.model.addOffset(transaction);
        const offsets = [{ topic, partition: 0, offset: random.below(100), metadata: offset.name }];
        await producer.sendOffsetsToTransaction(offsets, { groupId: 'group' });
        offset.isAcknowledged = true;
        return offset.name;
      },
    };
  }

  /** Writes that are awaited, not awaited, or made by a branch that may outlive the transaction. */
  private drawWork(random: SimRandom): Action & { readonly unbound: Action } {
    const awaitChance = pick(random, [0, 0.6, 1]);
    const steps = Array.from({ length: inRange(random, 0, 4) }, () => ({
      write: this.drawWrite(random),
      delayMs: random.chance(0.7) ? 0 : inRange(random, 1, 1500),
      isAwaited: random.chance(awaitChance),
    }));
    const isFailing = random.chance(0.25);
    const text = [
      ...steps.map(
        ({ write, delayMs, isAwaited }) =>
          `${isAwaited ? 'await ' : ''}${write.text}${delayMs > 0 ? ` after ${delayMs} ms` : ''}`,
      ),
      ...(isFailing ? ['throw'] : []),
    ].join('; ');
    const runAll = async (
      client: TransactionalClient,
      transactionOf: () => ModelTransaction,
    ): Promise<void> => {
      for (const { write, delayMs, isAwaited } of steps) {
        const run = () => write.run(client, transactionOf());
        const done = delayMs > 0 ? client.process.sleep(delayMs).then(run) : run();
        if (isAwaited) await done;
        else done.catch((error: unknown) => isClientError(error) || this.world.fail(error));
      }
      if (isFailing) throw new CallbackError('the work has failed');
    };
    return {
      text,
      // A write that outlives its work must not join a later transaction.
      run: (client, own) => runAll(client, () => own),
      // Without `transaction(work)` a write joins whichever transaction is open.
      unbound: { text, run: (client) => runAll(client, () => client.transaction) },
    };
  }

  private send(client: TransactionalClient, transaction: ModelTransaction, plan: SendPlan): Promise<string> {
    return this.sends.send(client, plan, (sent) => this.model.addRecord(transaction, sent));
  }

  private async init(client: TransactionalClient): Promise<void> {
    client.predecessors ??= this.clients.filter(({ isInitialized }) => isInitialized);
    await client.producer.initTransactions();
    client.isInitialized = true;
    for (const predecessor of client.predecessors) predecessor.isFenced = true;
  }

  private begin(client: TransactionalClient): void {
    client.producer.beginTransaction();
    client.transaction = this.model.begin();
  }

  private async commit({ producer, transaction, isFenced }: TransactionalClient): Promise<void> {
    transaction.requestCommit(isFenced);
    await producer.commitTransaction();
    transaction.isCommitted = true;
  }

  private async abort({ producer, transaction }: TransactionalClient): Promise<void> {
    await producer.abortTransaction();
    transaction.aborted();
  }

  private async byHand(client: TransactionalClient, work: { readonly unbound: Action }): Promise<void> {
    this.begin(client);
    try {
      await work.unbound.run(client, client.transaction);
      await this.commit(client);
    } catch (error) {
      if (!isClientError(error)) throw error;
      await this.abort(client);
      throw error;
    }
  }

  private async transaction(client: TransactionalClient, work: Action): Promise<void> {
    const own = this.model.begin();
    let requests = 0;
    try {
      await client.producer.transaction(async () => {
        client.transaction = own;
        await work.run(client, own);
        own.requestCommit(client.isFenced);
        requests++;
      });
      own.isCommitted = true;
    } catch (error) {
      // After these errors the work may be repeated, unless another call has requested the commit.
      const isRepeatable =
        !(error instanceof KafkaError) || isRetriable(error) || error.code === 'TRANSACTION_ABORTABLE';
      if (isRepeatable && own.commitRequests === requests) own.aborted();
      throw error;
    }
  }
}
