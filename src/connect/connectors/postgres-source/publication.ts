import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { SourceContext } from '../../core/connector.ts';
import { RetriableError } from '../../core/errors.ts';
import { causeOf, isTransient, quoteIdentifier, sqlState } from '../postgres/connection.ts';
import { type CaptureConfig, capturesTable, qualified } from './config.ts';
import { quoteTable, SHORT_LOCK_TIMEOUT } from './database.ts';
import { type Additions, commentWith } from './publication-comment.ts';
import { addsTables, planTables, type TablePlan, wantedTables } from './publication-plan.ts';
import {
  insertsName,
  insertsOf,
  mainName,
  type Publication,
  type PublicationState,
  type Relation,
  readPublications,
  readState,
  streamedPublications,
} from './publication-state.ts';
import { identityRules } from './replica-identity.ts';
import { tableProblems } from './table-status.ts';

/** Each table takes an entry of the server's lock table. */
const TABLES_PER_STATEMENT = 100;
/** Another connector has created or altered the publication first. */
const CONFLICT = /^(?:42710|23505|40001)$/;

/** The key of the connector's tables in a publication's comment. With `initial_only`, `slot.name` may be that of another connector. */
const claimantOf = (config: CaptureConfig): string =>
  config.snapshotMode === 'initial_only' ? `snapshot:${config.topicPrefix}` : config.slotName;

/** One attempt to make the publications match the configuration, as far as `publication.autocreate.mode` allows. */
export class PublicationUpdate {
  /** By oid, why a table could not be added, dropped or altered. */
  readonly failures = new Map<number, string>();
  /** Whether a lock or another connector was in the way, so that the next attempt may do more. */
  isIncomplete = false;
  /** Whether the slot may now read a publication that a running stream has not named. */
  isStreamOutdated = false;
  private readonly client: PostgresClient;
  private readonly config: CaptureConfig;
  private readonly context: SourceContext;

  constructor(client: PostgresClient, config: CaptureConfig, context: SourceContext) {
    this.client = client;
    this.config = config;
    this.context = context;
  }

  /** Returns the state afterwards. A running task does not recreate the main publication, because its owner may be about to. */
  async run({ isStarting = false } = {}): Promise<PublicationState> {
    const { client, config } = this;
    let state = await readState(client, config);
    const steps = [this.setIdentities, this.create, this.setViaRoot, this.admitSlot, this.alterTables];
    for (const step of steps) {
      if (state.main === undefined && !isStarting) break;
      try {
        if (!(await step.call(this, state))) continue;
      } catch (error) {
        if (!CONFLICT.test(sqlState(error) ?? '') && sqlState(error) !== '55P03') throw error;
        this.isIncomplete = true;
      }
      state = await readState(client, config);
    }
    return state;
  }

  private async setIdentities({ relations, main }: PublicationState): Promise<boolean> {
    const rules = identityRules(this.config.replicaIdentityAutosetValues);
    let isChanged = false;
    for (const table of relations.values()) {
      const rule = rules.find(({ tables }) => tables.test(qualified(table)));
      if (rule === undefined || !capturesTable(this.config, table)) continue;
      if (rule.kind === table.identityKind && (rule.index ?? null) === table.identityIndex) continue;
      if (rule.kind === 'f' && main?.needsIdentity && main.tables[table.oid]?.columns) {
        const reason = `REPLICA IDENTITY FULL was not set, because updates and deletes would fail with the column list in the publication ${main.name}.`;
        this.failures.set(table.oid, reason);
        continue;
      }
      const identity = `${rule.keyword} ${rule.index === undefined ? '' : quoteIdentifier(rule.index)}`;
      const sql = `ALTER TABLE ONLY ${quoteTable(table)} REPLICA IDENTITY ${identity}`;
      await this.client.query(`${SHORT_LOCK_TIMEOUT}; ${sql}`).catch((error) => this.fail(table, sql, error));
      isChanged = true;
    }
    return isChanged;
  }

  /** The main publication starts empty. FOR ALL TABLES would make every table without a replica identity unwritable. */
  private async create(state: PublicationState): Promise<boolean> {
    const { client, config } = this;
    const { main, inserts } = state;
    const mode = config.publicationAutocreateMode as 'all_tables' | 'filtered' | 'disabled';
    const statements: string[] = [];
    const isViaRoot = main?.isViaRoot ?? config.publishViaPartitionRoot;
    const create = (
      name: string,
      created: NonNullable<Additions['created']>,
      tables = '',
      options = '',
    ): void => {
      statements.push(
        `CREATE PUBLICATION ${quoteIdentifier(name)} ${tables} WITH (publish_via_partition_root = ${isViaRoot}${options})`,
        `COMMENT ON PUBLICATION ${quoteIdentifier(name)} IS ${client.escapeLiteral(commentWith(null, { created }))}`,
      );
    };
    let isForAllTables = main?.additions.created === 'all_tables';
    let needsInserts = inserts === undefined;
    if (main === undefined) {
      if (mode === 'disabled') return false;
      create(mainName(config), mode);
      isForAllTables = mode === 'all_tables';
      if (inserts?.additions.created === 'inserts' && inserts.isForAllTables !== isForAllTables) {
        statements.push(`DROP PUBLICATION ${quoteIdentifier(inserts.name)}`);
        needsInserts = true;
      }
    } else if (main.additions.created === undefined) {
      needsInserts &&= wantedTables(state, main, config).inserts.length > 0;
    }
    if (needsInserts)
      create(
        insertsName(config),
        'inserts',
        isForAllTables ? 'FOR ALL TABLES' : '',
        ", publish = 'insert, truncate'",
      );
    if (statements.length === 0) return false;
    try {
      await client.query([SHORT_LOCK_TIMEOUT, ...statements].join('; '));
    } catch (error) {
      if (sqlState(error) !== '42501') throw error;
      // The status names the tables that are not captured.
      this.context.log.warn(`A publication could not be created: ${causeOf(error)}`);
    }
    return true;
  }

  /** The option renames the events of all readers, so it is changed only for the sole reader. */
  private async setViaRoot(state: PublicationState): Promise<boolean> {
    const { main } = state;
    const { slotName, publishViaPartitionRoot } = this.config;
    const inserts = insertsOf(state);
    if (main?.additions.created === undefined || !main.isOwned || !inserts?.isOwned) return false;
    if (!publishViaPartitionRoot || !addsTables(main, this.config)) return false;
    if (inserts.additions.readers.some((slot) => slot !== slotName)) return false;
    const statements = [main, inserts]
      .filter(({ isViaRoot }) => !isViaRoot)
      .map(
        ({ name }) => `ALTER PUBLICATION ${quoteIdentifier(name)} SET (publish_via_partition_root = true)`,
      );
    if (statements.length > 0) await this.client.query([SHORT_LOCK_TIMEOUT, ...statements].join('; '));
    return statements.length > 0;
  }

  private async admitSlot(state: PublicationState): Promise<boolean> {
    const inserts = insertsOf(state);
    const { slotName } = this.config;
    if (!inserts?.isOwned || !inserts.isOlderThanSlot || inserts.additions.readers.includes(slotName))
      return false;
    await this.commit(inserts, { ...inserts.additions, readers: [...inserts.additions.readers, slotName] });
    this.isStreamOutdated = true;
    return true;
  }

  /** A table that moves between the publications is always in one of them, so that no insert is missed. */
  private async alterTables(state: PublicationState): Promise<boolean> {
    const { main } = state;
    if (main === undefined || main.isForAllTables) return false;
    const claimant = claimantOf(this.config);
    const wanted = wantedTables(state, main, this.config);
    const mainPlan = planTables(state, main, claimant, wanted.main, wanted.isSafe);
    const inserts = insertsOf(state);
    if (inserts === undefined || inserts.isForAllTables) return (await this.apply(main, mainPlan)) !== main;
    const plan = planTables(state, inserts, claimant, wanted.inserts, () => true);
    const held = [...plan.keep, ...plan.drop.map(({ oid }) => oid)];
    const extended = await this.apply(inserts, { ...plan, drop: [], keep: held });
    const isChanged = (await this.apply(main, mainPlan)) !== main;
    const drop = plan.drop.filter(({ oid }) => !this.failures.has(oid));
    const keep = extended.additions.tables[claimant] ?? [];
    return (await this.apply(extended, { add: [], drop, keep })) !== inserts || isChanged;
  }

  /** Returns the same object if there was nothing to do. */
  private async apply(publication: Publication, { add, drop, keep }: TablePlan): Promise<Publication> {
    const claimant = claimantOf(this.config);
    let current = publication;
    const alter = async (action: 'ADD' | 'DROP', tables: readonly Relation[]): Promise<void> => {
      const [first] = tables;
      if (first === undefined) return;
      if (tables.length <= TABLES_PER_STATEMENT) {
        const names = tables.map((table) => `ONLY ${quoteTable(table)}`).join(', ');
        const sql = `ALTER PUBLICATION ${quoteIdentifier(current.name)} ${action} TABLE ${names}`;
        try {
          if (!current.isOwned || (action === 'ADD' && tables.some((table) => !table.isOwned))) {
            if (tables.length === 1)
              this.failures.set(first.oid, `As the owner of the table and the publication, run: ${sql}`);
          } else {
            current = await this.commit(current, claimed(current.additions, claimant, action, tables), sql);
            this.context.log.info(sql);
            return;
          }
        } catch (error) {
          if (tables.length === 1 || CONFLICT.test(sqlState(error) ?? '')) this.fail(first, sql, error);
        }
        if (tables.length === 1) return;
      }
      await alter(action, tables.slice(0, tables.length >> 1));
      await alter(action, tables.slice(tables.length >> 1));
    };
    // Partitions are added before their table is dropped.
    await alter('ADD', add);
    await alter('DROP', drop);
    const before = current.additions.tables[claimant] ?? [];
    const held = new Set([
      ...keep,
      ...[...add, ...drop].map(({ oid }) => oid).filter((oid) => before.includes(oid)),
    ]);
    if (!current.isOwned || (held.size === before.length && before.every((oid) => held.has(oid))))
      return current;
    return this.commit(current, {
      ...current.additions,
      tables: { ...current.additions.tables, [claimant]: [...held] },
    });
  }

  /** Runs `sql` and stores `additions` in one transaction, unless another connector has changed the comment. */
  private async commit(publication: Publication, additions: Additions, sql = ''): Promise<Publication> {
    const { client } = this;
    const { oid, name } = publication;
    const comment = commentWith(publication.comment, additions);
    const guard = `BEGIN
      IF coalesce(obj_description(${oid}, 'pg_publication'), '') <> ${client.escapeLiteral(publication.comment ?? '')}
      THEN RAISE serialization_failure; END IF; END`;
    await client.query(
      `SET TRANSACTION ISOLATION LEVEL READ COMMITTED; ${SHORT_LOCK_TIMEOUT};
       SELECT pg_advisory_xact_lock('pg_publication'::regclass::int, ${oid | 0}); DO ${client.escapeLiteral(guard)};
       ${sql}; COMMENT ON PUBLICATION ${quoteIdentifier(name)} IS ${client.escapeLiteral(comment)}`,
    );
    return { ...publication, comment, additions };
  }

  /** Keeps an error with its table, unless it concerns the connection or the whole publication. */
  private fail(table: Relation, sql: string, error: unknown): void {
    const state = sqlState(error);
    if (state === '55P03') this.isIncomplete = true;
    else if (state === undefined || CONFLICT.test(state) || isTransient(error)) throw error;
    const reason = state === '55P03' ? 'another session has locked the table' : causeOf(error);
    this.failures.set(table.oid, `${sql} failed, and will be repeated: ${reason}.`);
  }
}

function claimed(
  additions: Additions,
  slot: string,
  action: 'ADD' | 'DROP',
  tables: readonly Relation[],
): Additions {
  const oids = tables.map(({ oid }) => oid);
  const rest = Object.fromEntries(
    Object.entries(additions.tables).map(([name, own]) => [name, own.filter((oid) => !oids.includes(oid))]),
  );
  return {
    ...additions,
    tables: action === 'ADD' ? { ...rest, [slot]: [...(rest[slot] ?? []), ...oids] } : rest,
  };
}

/** Updates the publications before the slot is created or read. */
export async function preparePublication(
  client: PostgresClient,
  config: CaptureConfig,
  context: SourceContext,
): Promise<void> {
  const update = new PublicationUpdate(client, config, context);
  const state = await update.run({ isStarting: true });
  context.progress.setProblems(tableProblems(state, update.failures, config));
  const inserts = insertsOf(state);
  const isUnread =
    inserts?.isOwned && inserts.isOlderThanSlot && !inserts.additions.readers.includes(config.slotName);
  // Without a stream, there is no later check.
  if (state.main === undefined || isUnread || (update.isIncomplete && config.snapshotMode === 'initial_only'))
    throw new RetriableError(
      `The publication ${mainName(config)} is not ready: another session holds a lock.`,
    );
  if (config.publishViaPartitionRoot && !state.main.isViaRoot) {
    context.log.warn(
      `publish.via.partition.root has no effect, because the publication ${mainName(config)} may have other readers. Set the publication's own option, or another publication.name.`,
    );
  }
}

/** The value of pgoutput's option `publication_names`. */
export async function publicationNames(client: PostgresClient, config: CaptureConfig): Promise<string> {
  const [, inserts] = streamedPublications(await readPublications(client, config), config);
  return [mainName(config), inserts?.name ?? []].flat().join(',');
}
