import type { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { drawLoneReplica } from './lone-replica.ts';
import { drawDeletedLog, drawLostDisk } from './lost-disks.ts';
import { drawStorageTrouble } from './storage-troubles.ts';
import {
  drawOvertaking,
  drawRollBehindWrites,
  drawTrouble,
  drawTroubleOfStreams,
  type Trouble,
} from './troubles.ts';

/** The scripted fault sequence of a run, if it has one. Each kind has its own generator, so that a new kind changes few seeds. */
export function drawAnyTrouble(
  random: SimRandom,
  troubles: SimRandom,
  hasStreams: boolean,
): Trouble | undefined {
  return (
    drawTrouble(troubles) ??
    (hasStreams ? drawTroubleOfStreams(random.branch('troubles of streams')) : undefined) ??
    drawOvertaking(random.branch('overtaking')) ??
    drawRollBehindWrites(random.branch('roll behind writes')) ??
    drawStorageTrouble(random.branch('storage troubles')) ??
    drawLostDisk(random.branch('lost disk')) ??
    drawLoneReplica(random.branch('lone replica')) ??
    drawDeletedLog(random.branch('deleted log'))
  );
}
