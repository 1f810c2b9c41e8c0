import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseProperties } from '../../../src/storage/properties.ts';
import { startOurConnect } from '../../../tools/peers/connect.ts';
import { Postgres } from '../../../tools/peers/postgres.ts';
import { Daemon, run } from '../../../tools/peers/process.ts';
import { startOurs } from '../../../tools/peers/targets.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { readManual } from '../../support/docs/manual.ts';
import { putConnector } from '../connect/capture-rig.ts';
import type { Scenario } from '../scenario.ts';

const WAIT = { withinMs: 60_000, everyMs: 100 };

function blocksOf(page: string, language: string): string[] {
  return [...page.matchAll(/^```(\w+)\n(.*?)^```/gms)].flatMap(([, kind, text = '']) =>
    kind === language ? [text] : [],
  );
}

function settingsOf(text: string): Record<string, string> {
  return Object.fromEntries(parseProperties(text, 'outbox.md').map(({ key, value }) => [key, value]));
}

export const connectOutboxGuideScenario: Scenario = {
  name: 'connect, outbox guide',
  shows: 'the SQL, the configuration and the programs of docs/connect/outbox.md work as written',
  fullOnly: true,
  async run({ toolbox }) {
    const page = readManual('docs/connect/outbox.md');
    const [setup = '', cleanup = '', monitoring = ''] = blocksOf(page, 'sql');
    const [connector = '', workerFile = ''] = blocksOf(page, 'properties');
    const workspace = new Workspace('outbox');
    const file = (name: string): string => join(workspace.path, name);
    const stops: (() => unknown)[] = [() => workspace.remove()];
    try {
      const postgres = await Postgres.create();
      stops.push(() => postgres.remove());
      const broker = await startOurs(toolbox, { data: workspace.dir('data') });
      stops.push(() => broker.stop('SIGKILL'));
      const worker = await startOurConnect(toolbox, {
        bootstrap: broker.bootstrap,
        workspace,
        config: settingsOf(workerFile),
      });
      stops.push(() => worker.stop('SIGKILL'));
      const sql = (text: string) => postgres.query(text, 'shop');
      await postgres.query('CREATE DATABASE shop');
      await sql(setup);

      writeFileSync(file('secrets.properties'), 'password=change-me\n');
      const settings = settingsOf(connector.replace('secrets.properties', file('secrets.properties')));
      await putConnector(worker, 'outbox', {
        ...settings,
        'database.hostname': postgres.host,
        'database.port': `${postgres.port}`,
      });
      await until('the slot is active', async () => (await sql(monitoring))[0]?.active === true, WAIT);

      mkdirSync(file('node_modules'));
      symlinkSync(toolbox.root, file('node_modules/streamkeeper'));
      symlinkSync(join(toolbox.root, 'node_modules/pg'), file('node_modules/pg'));
      for (const program of blocksOf(page, 'js'))
        writeFileSync(file(program.slice(3, program.indexOf('\n'))), program);
      const env = {
        PGHOST: postgres.host,
        PGPORT: `${postgres.port}`,
        PGUSER: postgres.user,
        PGPASSWORD: postgres.password,
        PGDATABASE: 'shop',
        KAFKA: broker.bootstrap,
      };
      const order = (id: string) => run(process.execPath, [file('place-order.mjs'), id, '12'], { env });
      await order('1');
      await assert.rejects(order('1'), /duplicate key/);
      // Publishes the first event again, with the same id.
      await sql('CREATE TABLE kept AS TABLE outbox');
      await sql("UPDATE outbox SET created_at = now() - interval '8 days'");
      await sql(cleanup);
      await sql('INSERT INTO outbox TABLE kept');
      await order('2');
      const consumer = new Daemon(process.execPath, [file('invoices.mjs')], {
        logFile: file('invoices.log'),
        env,
      });
      stops.push(() => consumer.stop('SIGKILL'));
      const invoices = () => sql('SELECT * FROM invoices ORDER BY 1');
      await until('the second invoice', async () => (await invoices()).at(-1)?.order_id === 2, WAIT);
      assert.deepEqual(await invoices(), [
        { order_id: 1, total: 12 },
        { order_id: 2, total: 12 },
      ]);
      return 'two orders gave two invoices, despite a rollback, an update, a cleanup and a repeated event';
    } finally {
      for (const stop of stops.reverse()) await stop();
    }
  },
};
