package suites;

import static java.util.Collections.nCopies;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;

/** Stands in for a broker's Authorizer, through which tests set ACLs and wait for them. */
record Acls(String broker) {
  List<AclBinding> acls(AclBindingFilter filter) {
    return Host.ask("acls", broker).valueStream().map(Acls::fromJson).filter(filter::matches).toList();
  }

  Object createAcls(Object context, List<AclBinding> acls) {
    Host.ask("addAcls", broker, "acls", acls.stream().map(acl -> toJson(acl.toFilter())).toList());
    return nCopies(acls.size(), completedFuture(AclCreateResult.SUCCESS));
  }

  Object deleteAcls(Object context, List<AclBindingFilter> filters) {
    Host.ask("removeAcls", broker, "acls", filters.stream().map(Acls::toJson).toList());
    return nCopies(filters.size(), completedFuture(new AclDeleteResult(List.of())));
  }

  private static AclBinding fromJson(JsonNode acl) {
    return new AclBinding(
      new ResourcePattern(
        ResourceType.valueOf(acl.get("resourceType").asText()),
        acl.get("resourceName").asText(),
        PatternType.valueOf(acl.get("patternType").asText())),
      new AccessControlEntry(
        acl.get("principal").asText(),
        acl.get("host").asText(),
        AclOperation.valueOf(acl.get("operation").asText()),
        AclPermissionType.valueOf(acl.get("permissionType").asText())));
  }

  private static JsonNode toJson(AclBindingFilter acl) {
    return Host.JSON.createObjectNode()
      .put("resourceType", acl.patternFilter().resourceType().name())
      .put("resourceName", acl.patternFilter().name())
      .put("patternType", acl.patternFilter().patternType().name())
      .put("principal", acl.entryFilter().principal())
      .put("host", acl.entryFilter().host())
      .put("operation", acl.entryFilter().operation().name())
      .put("permissionType", acl.entryFilter().permissionType().name());
  }
}
