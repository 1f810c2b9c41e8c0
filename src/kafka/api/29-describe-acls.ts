import { ErrorCode } from '../../wire/kafka/errors.ts';
import { DescribeAclsRequest, DescribeAclsResponse } from '../../wire/kafka/messages/29-describe-acls.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { AclAdmin } from '../authorizer/acl-admin.ts';
import { entryFields, filterOf, hasUnknown, patternFields } from './common/acl-request.ts';
import { type ApiError, apiError, clusterAuthorizationError } from './common/api-error.ts';
import { closeConnection, type Handler, handler } from './common/handler.ts';

/** DescribeAcls: returns the ACLs that match a filter. `acls` is undefined without an authorizer. */
export function describeAclsHandler(acls: Pick<AclAdmin, 'describe'> | undefined): Handler {
  return handler({
    request: DescribeAclsRequest,
    response: DescribeAclsResponse,
    versions: [0, 3],
    handle(request, context) {
      if (hasUnknown(request)) return closeConnection;
      if (!mayOnCluster(context, 'DESCRIBE')) return refused(clusterAuthorizationError('DESCRIBE'));
      if (acls === undefined)
        return refused(apiError(ErrorCode.SECURITY_DISABLED, 'No Authorizer is configured on the broker'));
      const resources = acls
        .describe(filterOf(request))
        .map(({ pattern, entries }) => ({ acls: entries.map(entryFields), ...patternFields(pattern) }));
      return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: '', resources };
    },
  });
}

function refused(error: ApiError) {
  return { throttleTimeMs: 0, resources: [], ...error };
}
