import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Gauge, Registry } from 'prom-client';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { renderMetrics } from '../../../src/metrics/exposition.ts';
import type { Sample } from '../../../src/metrics/families.ts';

it('renders the same bytes as prom-client', async () => {
  const values = [0, -0, -1.5, 1e21, 1e-7, Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  const texts = ['', 'a"b', 'a\\n', 'a\nb\r', 'é😀', '$&'];
  const samples: Sample[] = [{ value: 1 }];
  for (let id = 0; id < 600; id++) {
    samples.push({
      value: values[id % values.length] ?? 0,
      labels: { text: texts[id % texts.length] ?? '', id },
    });
  }
  const family = { name: 'example', help: texts.join(' ') };
  const registry = new Registry();
  const gauge = new Gauge({ ...family, labelNames: ['text', 'id'], registers: [registry] });
  for (const { labels = {}, value } of samples) gauge.set(labels, value);
  const { timers } = createNodeEnv({ logLevel: 'silent' });
  const chunks = await renderMetrics(timers, [{ metrics: () => [{ ...family, type: 'gauge', samples }] }]);
  assert.equal(Buffer.concat(chunks).toString(), await registry.metrics());
});
