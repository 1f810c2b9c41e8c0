import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { startConsole } from '../../../src/console/server/console-server.ts';
import { withInitialResults } from '../../../src/console/server/initial-results.ts';
import { createNodeEnv } from '../../../src/embedded/index.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';

const TOKEN = 'a-token-that-is-long-enough';

function resultsIn(html: string) {
  const json = /<script type="application\/json" id="initial-results">(.*?)<\/script>\s*<\/body>/s.exec(html);
  return json?.[1] === undefined ? undefined : JSON.parse(json[1]);
}

/** The console's timers are simulated and never fire, so no call is late. */
async function pageFor(headers: Record<string, string>, token?: string, version = '1.1'): Promise<string> {
  const { timers } = new Simulation({ seed: 1 }).host('console').env;
  const env = { ...createNodeEnv({ logLevel: 'error' }), timers };
  const running = await startConsole(env, { host: '127.0.0.1', port: 0, isReadOnly: true, token });
  try {
    const { host, hostname, port } = new URL(running.url);
    const all = Object.entries({ Host: host, 'Sec-Fetch-Dest': 'document', ...headers });
    const socket = connect(Number(port), hostname);
    socket.write(`GET / HTTP/${version}\r\n${all.map((pair) => `${pair.join(': ')}\r\n`).join('')}\r\n`);
    return await text(socket);
  } finally {
    await running.close();
  }
}

describe("the results in the console's HTML", { timeout: 60_000 }, () => {
  for (const site of ['none', 'same-origin'])
    it(`are sent with Sec-Fetch-Site: ${site}, without the calls that fail`, async () => {
      const results = resultsIn(await pageFor({ 'Sec-Fetch-Site': site }));
      assert.deepEqual(Object.keys(results), ['about']);
      assert.equal(results.about.isReadOnly, true);
    });

  const refused: [string, Record<string, string>, (string | undefined)?, string?][] = [
    ['to a client that is no browser', {}],
    ['to another site', { 'Sec-Fetch-Site': 'cross-site' }],
    ['to another port', { 'Sec-Fetch-Site': 'same-site' }],
    ['under another host name', { 'Sec-Fetch-Site': 'same-origin', Host: 'other.example' }],
    ['to a script', { 'Sec-Fetch-Site': 'none', 'Sec-Fetch-Dest': 'empty' }],
    ['over HTTP/1.0', { 'Sec-Fetch-Site': 'none' }, undefined, '1.0'],
    ['by a console with a token', { 'Sec-Fetch-Site': 'none' }, TOKEN],
  ];
  for (const [what, headers, token, version] of refused)
    it(`are not sent ${what}`, async () => {
      const html = await pageFor(headers, token, version);
      assert.match(html, /<div id="app">/);
      assert.equal(resultsIn(html), undefined);
    });

  it('omit a call that is late, and keep markup as text', async () => {
    const sim = new Simulation({ seed: 1 });
    const { env } = sim.host('console');
    const about = '</script><!--';
    const call = (name: string) => (name === 'about' ? Promise.resolve(about) : new Promise(() => undefined));
    await sim.run(async () => {
      const beganMs = env.clock.monotonicMs();
      const html = await text(withInitialResults(env, Buffer.from('<body></body>'), call));
      assert.equal(Math.round(env.clock.monotonicMs() - beganMs), 200);
      assert.deepEqual(resultsIn(html), { about });
      assert.doesNotMatch(html, /<!--/);
    });
  });
});
