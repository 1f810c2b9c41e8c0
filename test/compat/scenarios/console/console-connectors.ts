import { startApacheConnect, startOurConnect } from '../../../../tools/peers/connect.ts';
import { startOurs } from '../../../../tools/peers/targets.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { visitConsole } from '../../console/browser.ts';
import { forceTopicChanges, tourConnectors } from '../../console/connectors-tour.ts';
import type { Scenario } from '../../scenario.ts';

export const consoleConnectorsScenarios: readonly Scenario[] = (
  [
    ['our', startOurConnect],
    ["Apache's", startApacheConnect],
  ] as const
).map(([whose, startWorker]) => ({
  name: `console, connectors of ${whose} worker`,
  shows: 'Chromium creates, edits, pauses, stops, restarts and deletes connectors',
  fullOnly: true,
  async run({ toolbox }) {
    const workspace = new Workspace('console');
    const overrides = { 'group.initial.rebalance.delay.ms': '0' };
    const cluster = await startOurs(toolbox, { data: workspace.dir('data'), overrides });
    const { bootstrap } = cluster;
    try {
      const config = { 'offset.flush.interval.ms': '500' };
      const worker = await startWorker(toolbox, { bootstrap, workspace, config });
      const args = ['-b', bootstrap, '--connect-url', worker.url];
      await visitConsole(
        { toolbox, workspace },
        { args, pictures: `connect-${whose.replace("'s", '')}` },
        async (visit) => {
          await tourConnectors(visit, worker, workspace, { hasWarnings: whose === 'our' });
          await forceTopicChanges(visit);
        },
      ).finally(() => worker.stop('SIGKILL'));
    } finally {
      await cluster.stop('SIGKILL');
      workspace.remove();
    }
    return 'a file source and a failed file sink';
  },
}));
