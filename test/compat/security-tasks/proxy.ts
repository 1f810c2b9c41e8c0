/** The task that puts the console behind nginx. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { chromium, type Page } from 'playwright-core';
import { Daemon } from '../../../tools/peers/process.ts';
import { freePorts } from '../../../tools/peers/targets.ts';
import { statusOf } from './services.ts';
import type { Site } from './site.ts';
import type { Stage } from './stage.ts';

interface Programs {
  readonly nginx: string;
  readonly chromium: string;
}

export async function useConsoleThroughProxy(stage: Stage, programs: Programs): Promise<void> {
  const { site, services } = stage;
  const [port = 0] = await freePorts(1);
  const origin = `https://127.0.0.1:${port}`;
  const paths = { '/etc/nginx': '.' };
  await site.shell('issue proxy proxy subjectAltName=IP:127.0.0.1; streamkeeper topic create notes');
  for (const ann of ['ann', 'bob']) await site.runBlock('openssl passwd', { ann, ...paths });
  const passwordOf = (user: string): string => site.read(`${user}.console-password`).trim();
  const callAs = (user: string, headers: Record<string, string> = {}): Promise<number | undefined> =>
    statusOf(site, `${origin}/api/topics`, { auth: `${user}:${passwordOf(user)}`, headers, body: {} });

  const server = site.block('proxy_pass', {
    ':9480': `:${services.ports.console}`,
    'listen 443': `listen 127.0.0.1:${port}`,
    TOKEN: site.read('console.token').trim(),
    ...paths,
  });
  const nginx = startNginx(site, programs.nginx, server);
  try {
    await nginx.shows(/using the .* event method/, 30_000);
    await using browser = await chromium.launch({ executablePath: programs.chromium });
    const httpCredentials = { username: 'ann', password: passwordOf('ann') };
    // Chromium does not know the test's CA. `statusOf` verifies the certificate.
    await browse(
      site,
      await browser.newPage({ baseURL: origin, httpCredentials, ignoreHTTPSErrors: true, locale: 'en-US' }),
    );
    assert.match(site.read('access.log'), / ann .*POST \/api\//);

    assert.equal(await statusOf(site, origin, {}), 401);
    assert.equal(await callAs('ann', { origin }), 200);
    assert.equal(await callAs('ann', { origin: 'https://other.example.org' }), 403);
    assert.equal(await callAs('ann', { 'sec-fetch-site': 'cross-site' }), 403);
    await site.runBlock('/^ann:/d', paths);
    assert.equal(await callAs('ann'), 401);
    assert.equal(await callAs('bob'), 200);
    const direct = await fetch(`http://127.0.0.1:${services.ports.console}/api/topics`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{}',
    });
    assert.equal(direct.status, 401);
  } finally {
    await nginx.stop();
  }
}

/** One process, which uses no file or port of the system's nginx. */
function startNginx(site: Site, nginx: string, server: string): Daemon {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path nginx-temp;`,
  );
  site.write(
    'nginx.conf',
    `daemon off; master_process off; pid nginx.pid; error_log stderr notice; events {}
    http { access_log access.log; ${temporary.join(' ')}\n${server}\n}`,
  );
  const args = ['-p', site.workstation, '-c', 'nginx.conf', '-e', 'stderr'];
  return new Daemon(nginx, args, { logFile: join(site.workstation, 'nginx.log') });
}

/** Reads, exports and tails a topic. It is quiet, so a proxy that buffers would hold the new record back. */
async function browse(site: Site, page: Page): Promise<void> {
  await site.shell('streamkeeper produce notes first-note');
  await page.goto('/');
  await page.getByText(`${site.hosts[0]?.brokerId}`).first().waitFor();
  await page.goto('/#/topic?name=notes');
  await page.locator('tr.record', { hasText: 'first-note' }).waitFor();
  await page.getByRole('button', { name: 'Export' }).click();
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('dialog').getByRole('button', { name: 'Export' }).click(),
  ]);
  assert.match(await readFile(await download.path(), 'utf8'), /first-note/);
  await page.getByRole('button', { name: 'Live', exact: true }).click();
  await page.getByText('Waiting for new records').waitFor();
  await site.shell('streamkeeper produce notes second-note');
  await page.locator('tr.record', { hasText: 'second-note' }).waitFor({ timeout: 10_000 });
}
