import type { LabMessage } from '../../../console/api/lab-simulation.ts';
import type { Position } from './action-log.ts';

const MAX_MOMENTS = 200;

/** The lab just after a shown message was sent or has arrived. */
interface Moment extends Position {
  readonly messages: readonly LabMessage[];
  readonly pictureJson: string;
}

/** The last moments of a run, so that a step back needs no replay. */
export class MessageHistory {
  /** Undefined while the present is shown. */
  shown: Moment | undefined;
  /** Grows whenever `shown` changes. */
  revision = 0;
  private readonly moments: Moment[] = [];

  get oldestMs(): number {
    return this.moments[0]?.atMs ?? Number.POSITIVE_INFINITY;
  }

  add(moment: Moment): void {
    if (this.moments.push(moment) > MAX_MOMENTS) this.moments.shift();
  }

  back(present: Position): boolean {
    const previous = this.moments.findLast((moment) => isBefore(moment, this.shown ?? present));
    if (previous !== undefined) this.show(previous);
    return previous !== undefined;
  }

  forward(present: Position): void {
    this.show(
      this.moments.find((moment) => isBefore(this.shown ?? present, moment) && isBefore(moment, present)),
    );
  }

  show(moment: Moment | undefined): void {
    if (moment !== this.shown) this.revision++;
    this.shown = moment;
  }
}

function isBefore(a: Position, b: Position): boolean {
  return a.atMs < b.atMs || a.actions < b.actions;
}
