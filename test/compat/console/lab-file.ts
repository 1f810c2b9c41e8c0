import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { PAGE_LAB } from '../../../src/console/api/lab-simulation.ts';
import { run } from '../../../tools/peers/process.ts';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { ConsoleCaller } from '../../support/console.ts';
import { type PageOptions, type PageVisit, visitPage } from './browser.ts';
import type { Tab } from './firefox.ts';

/** Saves the lab with `lab --save`, and starts a browser for it. Fails if the page requests anything but its file. */
export async function visitLabFile<T>(
  toolbox: Toolbox,
  options: PageOptions,
  use: (visit: PageVisit) => Promise<T>,
): Promise<T> {
  const workspace = new Workspace('lab-file');
  try {
    const command = [
      join(toolbox.root, 'bin/streamkeeper'),
      'lab',
      '--json',
      '--save',
      join(workspace.path, 'lab.html'),
    ];
    const { url } = JSON.parse((await run(process.execPath, command)).stdout) as { url: string };
    return await visitPage(toolbox, url, options, async (visit) => {
      const requested: string[] = [];
      visit.page.on('request', (request) => requested.push(request.url()));
      await visit.page.context().setOffline(true);
      const result = await use(visit);
      assert.deepEqual(
        requested.filter((each) => !each.startsWith(url) && !/^(data|blob):/.test(each)),
        [],
      );
      return result;
    });
  } finally {
    workspace.remove();
  }
}

/** A static host for HTML files, by path. `served` lists its requests. */
export async function hostFiles(files: Readonly<Record<string, string | Buffer>>) {
  const served: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    served.push(url);
    response.writeHead(url in files ? 200 : 404, { 'content-type': 'text/html' }).end(files[url]);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { origin, served, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

interface LabCalls {
  readonly caller: Pick<ConsoleCaller, 'call'>;
  /** Returns once the lab has responded to the call that `use` causes, such as `skip`. */
  cause(call: string, use: () => Promise<unknown>): Promise<void>;
}

type Reply = { status: number; text: string };

const REPLY = 'async (response) => ({ status: response.status, text: await response.clone().text() })';

/** Calls the `fetch` of the page's global variable `host`. */
export function callerOf(page: Pick<Tab, 'evaluate'>, host: string): ConsoleCaller {
  return new ConsoleCaller('', undefined, async (...request) => {
    const { status, text } = await page.evaluate<Reply>(
      `${host}.fetch(...${JSON.stringify(request)}).then(${REPLY})`,
    );
    return new Response(text, { status });
  });
}

/** The calls of an open lab, whether it is the file or `streamkeeper lab`. */
export function labCallsOf({ page, url }: PageVisit): LabCalls {
  const host = url.startsWith('file:') ? PAGE_LAB : 'window';
  return {
    caller: callerOf(page, host),
    async cause(call, use) {
      await page.evaluate(`{
        const original = ${host}.fetch;
        ${host}.fetch = (path, init) => {
          const response = original(path, init);
          if (path !== 'api/lab.${call}') return response;
          ${host}.fetch = original;
          response.then(${REPLY}).then((reply) => (globalThis.causedReply = reply));
          return response;
        };
        globalThis.causedReply = undefined;
      }`);
      await use();
      const { status, text } = await until(`the lab responds to ${call}`, () =>
        page.evaluate<Reply | undefined>('causedReply'),
      );
      assert.equal(status, 200, `${call}: ${text}`);
    },
  };
}
