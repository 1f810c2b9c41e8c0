import { DeleteAclsRequest, DeleteAclsResponse } from '../../wire/kafka/messages/31-delete-acls.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { AclAdmin } from '../authorizer/acl-admin.ts';
import { entryFields, filterOf, hasUnknown, NO_AUTHORIZER, patternFields } from './common/acl-request.ts';
import { type ApiError, clusterAuthorizationError, noError } from './common/api-error.ts';
import { closeConnection, type Handler, handler } from './common/handler.ts';

/**
 * DeleteAcls: deletes and returns the ACLs that match the filters. `acls` is undefined without an authorizer.
 */
export function deleteAclsHandler(acls: Pick<AclAdmin, 'delete'> | undefined): Handler {
  return handler({
    request: DeleteAclsRequest,
    response: DeleteAclsResponse,
    versions: [0, 3],
    async handle({ filters }, context) {
      const refused = (error: ApiError) => ({
        throttleTimeMs: 0,
        filterResults: filters.map(() => ({ matchingAcls: [], ...error })),
      });
      if (filters.some(hasUnknown)) return closeConnection;
      if (!mayOnCluster(context, 'ALTER')) return refused(clusterAuthorizationError('ALTER'));
      if (acls === undefined) return refused(NO_AUTHORIZER);
      const filterResults = (await acls.delete(filters.map(filterOf))).map((deleted) => ({
        matchingAcls: deleted.map(({ acl, failure = noError }) => ({
          ...failure,
          ...patternFields(acl),
          ...entryFields(acl),
        })),
        ...noError,
      }));
      return { throttleTimeMs: 0, filterResults };
    },
  });
}
