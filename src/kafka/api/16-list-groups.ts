import { ListGroupsRequest, ListGroupsResponse } from '../../wire/kafka/messages/16-list-groups.ts';
import { may, mayOnCluster } from '../authorizer/access.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';

/** ListGroups: the groups that this broker coordinates, by state (version 4) and type (version 5). */
export function listGroupsHandler({ coordinator }: Pick<GroupApi, 'coordinator'>): Handler {
  return handler({
    request: ListGroupsRequest,
    response: ListGroupsResponse,
    versions: [0, 5],
    handle({ statesFilter, typesFilter }, context) {
      const { error, groups } = coordinator.list(statesFilter, typesFilter);
      const shown = mayOnCluster(context, 'DESCRIBE', 'allowed')
        ? groups
        : groups.filter(({ groupId }) => may(context, 'DESCRIBE', 'GROUP', groupId, 'allowed'));
      return {
        errorCode: error,
        groups: shown.map(({ groupId, protocolType, state, groupType }) => ({
          groupId,
          protocolType,
          groupState: state,
          groupType,
        })),
      };
    },
  });
}
