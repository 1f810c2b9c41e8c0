import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CommandOrder } from '../../../../src/kafka/api/common/refused-command.ts';
import { requestContext } from '../../../support/kafka/call-handler.ts';
import { memoryEnv } from '../../../support/memory-env.ts';

/** The connection, the request's number on it, the controller and broker epochs, and whether it is stale. */
type Command = [connection: number, request: number, controller: number, broker: number, isLate: boolean];

const stories: Record<string, Command[]> = {
  'commands over the newest connection are in time': [
    [3, 0, 1, 9, false],
    [3, 1, 1, 9, false],
    [5, 0, 1, 9, false],
    [5, 1, 1, 9, false],
  ],
  'one over an older connection is late, until another controller speaks': [
    [5, 7, 1, 9, false],
    [3, 6, 1, 9, true],
    [5, 8, 1, 9, false],
    [3, 0, 2, 9, false],
    [5, 9, 1, 9, false],
    [3, 1, 2, 9, false],
  ],
  'one over a connection that was accepted late shows by its number': [
    [3, 5, 1, 9, false],
    [4, 7, 1, 9, false],
    [6, 6, 1, 9, true],
    [4, 8, 1, 9, false],
    [7, 9, 1, 9, false],
  ],
  'a controller that restarts its count for a new registration is accepted, whatever was lost at first': [
    [3, 500, 1, 9, false],
    [8, 4, 1, 12, false],
  ],
  'a controller that sends no broker epoch is ordered only by its connections': [
    [3, 500, 1, -1, false],
    [8, 4, 1, -1, false],
    [3, 501, 1, -1, true],
  ],
};

for (const [name, commands] of Object.entries(stories)) {
  it(name, () => {
    const order = new CommandOrder(memoryEnv().log);
    const judged = commands.map(([id, correlationId, controllerEpoch, brokerEpoch]): Command => {
      const header = { controllerId: 1, controllerEpoch, brokerEpoch };
      const isLate = order.isLate(header, requestContext({ correlationId }, { id }));
      return [id, correlationId, controllerEpoch, brokerEpoch, isLate];
    });
    assert.deepEqual(judged, commands);
  });
}
