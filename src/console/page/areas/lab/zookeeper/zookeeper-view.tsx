import type { ComponentChildren } from 'preact';
import type { ZooKeeperPanel } from '../../../../api/lab.ts';
import { leaderOf, quorumOf, shortZxid } from '../../../../api/lab-display.ts';
import type { LabKeeper, LabPicture } from '../../../../api/lab-picture.ts';
import { Waits } from '../common/waits.tsx';
import { Ring } from './ring.tsx';
import { FiredWatches, Sessions } from './sessions.tsx';
import { t } from './texts.ts';
import { VoteChanges, VotingRules } from './votes.tsx';
import { BroadcastSteps, Writes } from './writes.tsx';
import { Znodes } from './znodes.tsx';

/** The writes come first, because a growing tree would push them out of view. */
const DEFAULT_PANELS: readonly ZooKeeperPanel[] = ['writes', 'znodes', 'watches'];

const PANELS: Readonly<Record<ZooKeeperPanel, (picture: LabPicture) => ComponentChildren>> = {
  rules: ({ voteChanges }) => <VotingRules last={voteChanges.at(-1)} />,
  votes: ({ voteChanges }) => <VoteChanges changes={voteChanges} />,
  broadcast: ({ writes }) => <BroadcastSteps last={writes.at(-1)} />,
  writes: ({ writes, keepers }) => <Writes writes={writes} keepers={keepers} />,
  znodes: ({ znodes, kafkaZnodes }) => <Znodes znodes={[...znodes, ...kafkaZnodes]} />,
  watches: ({ firedWatches }) => <FiredWatches watches={firedWatches} />,
};

/** The servers on a ring, their clients below it, and the panels of the subject beside it. */
export function ZooKeeperView({ picture }: { picture: LabPicture }) {
  const { keepers, subject, znodes, sessions } = picture;
  const leader = leaderOf(keepers);
  const panels = new Set(subject.panels ?? DEFAULT_PANELS);
  if (znodes.length > 0) panels.add('znodes');
  return (
    <div class="lab-zookeeper">
      <section class="card">
        <h2 class="lab-status">{statusOf(picture, leader)}</h2>
        <Ring picture={picture} leader={leader} />
        {/* Without a leader, the heading gives the reason. */}
        {leader?.mode === 'leader' && <Waits waits={picture.ensembleWaits} />}
        {(sessions.length > 0 || panels.has('writes')) && <Sessions picture={picture} />}
        <small>{t.notation}</small>
      </section>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <div class="card lab-panels" tabIndex={0}>
        {[...panels].map((panel) => (
          <section key={panel}>
            <h2>{t[panel]}</h2>
            {PANELS[panel](picture)}
          </section>
        ))}
      </div>
    </div>
  );
}

function statusOf({ keepers, writes }: LabPicture, leader: LabKeeper | undefined): string {
  const voters = keepers.filter(({ isVoter }) => isVoter).length;
  const quorum = quorumOf(voters);
  if (leader === undefined) {
    const agreed = keepers.find(({ peer }) => peer?.state === 'LOOKING' && peer.tally.length >= quorum)?.peer
      ?.vote;
    return agreed ? t.finalizing(agreed.id) : t.noQuorum(quorum, voters);
  }
  if (leader.mode !== 'leader') return t.elected(leader.id);
  const open = writes.find(({ stages }) => !stages.includes('committed'));
  if (open === undefined) return t.leads(leader.id, quorum, voters);
  return t.proposing(
    shortZxid(open.zxid),
    open.stages.filter((stage) => stage === 'acknowledged').length,
    quorum,
  );
}
