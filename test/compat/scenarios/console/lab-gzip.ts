import { randomBytes } from 'node:crypto';
import { until } from '../../../../tools/until.ts';
import { labCallsOf, visitLabFile } from '../../console/lab-file.ts';
import type { Scenario } from '../../scenario.ts';

const TOPIC = '--bootstrap-server localhost:9092 --topic zipped';
/** Sends all its lines in one batch when the input ends. */
const PRODUCE = `kafka-console-producer.sh ${TOPIC} --compression-codec gzip --batch-size 500000 --timeout 60000`;
/** Random bytes in each line. A batch of 15 lines stays above 128 KiB when compressed. */
const LINE_BYTES = 12_000;

export const labGzipScenario: Scenario = {
  name: 'lab file, gzip',
  shows: "the lab's file, which has no zlib, validates and reads small and large gzip batches",
  fullOnly: true,
  run: ({ toolbox }) =>
    visitLabFile(toolbox, { pictures: 'lab-gzip' }, async (visit) => {
      await visit.page.goto(visit.url);
      await visit.page.getByRole('region', { name: 'Terminal' }).waitFor();
      const { caller } = labCallsOf(visit);
      const inNewTab = async (...lines: string[]): Promise<number> => {
        const { tab } = await caller.call('lab.openTab', {});
        for (const text of lines) await caller.call('lab.enter', { tab, text });
        return tab;
      };
      const consumer = await inNewTab(`kafka-console-consumer.sh ${TOPIC} --from-beginning`);
      for (const length of [1, 15]) {
        const values = Array.from({ length }, () => randomBytes(LINE_BYTES).toString('base64'));
        await caller.call('lab.press', { tab: await inNewTab(PRODUCE, ...values), key: 'Ctrl-D' });
        await until(`the consumer has printed a batch of ${length} records`, async () => {
          const printed = JSON.stringify(await caller.call('lab.terminal', { tab: consumer }));
          return values.every((value) => printed.includes(value.slice(0, 100)));
        });
      }
      return 'batches below and above 128 KiB';
    }),
};
