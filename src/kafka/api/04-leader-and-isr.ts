import { LeaderAndIsrRequest, LeaderAndIsrResponse } from '../../wire/kafka/messages/04-leader-and-isr.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import { decodeLeaderAndIsr, encodeLeaderAndIsrResult } from '../metadata/command-codec.ts';
import type { CommandTarget } from '../metadata/controller-commands.ts';
import type { CommandOrder } from './command-order.ts';
import { closeConnection, type Handler, handler } from './handler.ts';
import { unauthorized } from './unauthorized-command.ts';

/** LeaderAndIsr: the controller says what this broker leads and follows. */
export function leaderAndIsrHandler({
  commands,
  order,
}: {
  commands: Pick<CommandTarget, 'leaderAndIsr'>;
  order: CommandOrder;
}): Handler {
  return handler({
    request: LeaderAndIsrRequest,
    response: LeaderAndIsrResponse,
    versions: [0, 7],
    async handle(request, context) {
      const command = decodeLeaderAndIsr(request);
      if (!mayOnCluster(context, 'CLUSTER_ACTION'))
        return encodeLeaderAndIsrResult(unauthorized(command), command, context.apiVersion);
      if (order.isLate(command, context)) return closeConnection;
      return encodeLeaderAndIsrResult(await commands.leaderAndIsr(command), command, context.apiVersion);
    },
  });
}
