import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type Browser, chromium } from 'playwright-core';
import { createAdmin } from '../../../../src/clients/kafka/index.ts';
import { Daemon } from '../../../../tools/peers/process.ts';
import { startOurs } from '../../../../tools/peers/targets.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { visitConsole } from '../../console/browser.ts';
import type { Scenario } from '../../scenario.ts';

const LIMIT_MS = 300;
const PAGE_TIMEOUT_MS = 120_000;
const VISITS = 5;

/** Resolves in the page, to its own time since navigation at the frame that first has the table of brokers. */
const WATCH = `window.shown = new Promise((resolve) => new MutationObserver(() => {
  if (document.querySelector('table[aria-label=Brokers]')) requestAnimationFrame(() => resolve(performance.now()));
}).observe(document, { childList: true, subtree: true }))`;

/** In a context of its own, so with nothing cached. */
async function timeOfVisit(browser: Browser, url: string): Promise<number> {
  const page = await browser.newPage({ locale: 'en-US' });
  await page.addInitScript(WATCH);
  // A tab is open before an address is typed into it: its process has started, and that of the last one has ended.
  await page.evaluate('new Promise((resolve) => setTimeout(resolve, 1000))');
  await page.goto(url, { waitUntil: 'commit' });
  const ms = Math.round(Number(await page.evaluate('window.shown')));
  await page.close();
  return ms;
}

async function medianOfVisits(browser: Browser, url: string): Promise<number> {
  const times: number[] = [];
  for (let i = 0; i < VISITS; i++) times.push(await timeOfVisit(browser, url));
  return times.sort((a, b) => a - b)[VISITS >> 1] ?? Number.NaN;
}

/** A browser's first navigation is slow for any page, so it goes to a server that is not the console. */
async function warmUp(browser: Browser): Promise<void> {
  await using server = createServer((_, response) =>
    response
      .writeHead(200, { 'Content-Type': 'text/html' })
      .end('<h1>Warm</h1><table aria-label="Brokers"></table>'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await timeOfVisit(browser, `http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
}

const firstPage: Scenario = {
  name: 'console, first page',
  shows: `the overview has its data within ${LIMIT_MS} ms: right after the start, later, and with 10,000 partitions`,
  fullOnly: true,
  runsAlone: true,
  async run({ toolbox }) {
    await using browser = await chromium.launch({ executablePath: await toolbox.chromium() });
    await warmUp(browser);
    const workspace = new Workspace('console');
    const args = ['start', '--memory', '--zookeeper-port', '0', '--kafka-port', '0'];
    const daemon = new Daemon(process.execPath, [join(toolbox.root, 'bin/streamkeeper'), ...args], {
      logFile: join(workspace.path, 'log'),
    });
    try {
      const [, bootstrapServers = '', url = ''] = await daemon.shows(
        /^Kafka +(\S+).*^Console +(\S+).*^Ready/ms,
        PAGE_TIMEOUT_MS,
      );
      const [first, small] = [await timeOfVisit(browser, url), await medianOfVisits(browser, url)];
      await using admin = createAdmin({ bootstrapServers, apiTimeoutMs: PAGE_TIMEOUT_MS });
      for (let i = 0; i < 100; i++) await admin.createTopics([{ name: `wide-${i}`, partitions: 100 }]);
      const large = await medianOfVisits(browser, url);
      const figures = `very first ${first} ms, small cluster ${small} ms, 10,000 partitions ${large} ms`;
      assert.ok(Math.max(first, small, large) <= LIMIT_MS, figures);
      return figures;
    } finally {
      await daemon.stop('SIGKILL');
      workspace.remove();
    }
  },
};

const token: Scenario = {
  name: 'console, token',
  shows: 'the page asks for the token, refuses a wrong one, and takes it from the address',
  fullOnly: true,
  async run({ toolbox }) {
    const workspace = new Workspace('console');
    const [file, secret] = [join(workspace.path, 'token'), 'a-token-that-is-long-enough'];
    writeFileSync(file, `${secret}\n`);
    const cluster = await startOurs(toolbox, { data: workspace.dir('data') });
    const args = ['-b', cluster.bootstrap, '--token-file', file, '--read-only'];
    try {
      await visitConsole(
        { toolbox, workspace },
        { args, pictures: 'ours' },
        async ({ page, url, open, look }) => {
          const enter = async (text: string) => {
            await page.getByLabel('Token').fill(text);
            await page.keyboard.press('Enter');
          };
          await open('overview');
          await enter('错');
          await page.getByText('The last token was refused.').waitFor();
          await look('token');
          await enter(secret);
          await page.getByText('read-only').waitFor();
          await page.evaluate('sessionStorage.clear()');
          await page.reload();
          await page.getByLabel('Token').waitFor();
          await page.goto(`${url}#token=${secret}`);
          await page.getByRole('table', { name: 'Brokers' }).waitFor();
          assert.equal(page.url(), `${url}#/`);
        },
      );
    } finally {
      await cluster.stop('SIGKILL');
      workspace.remove();
    }
    return 'asked, refused, taken';
  },
};

export const consoleFrameScenarios: readonly Scenario[] = [firstPage, token];
