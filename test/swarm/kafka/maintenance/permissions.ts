import type { AclBinding } from '../../../../src/clients/kafka/admin/acls.ts';
import { PLAIN_LOGIN } from '../../../support/security/client-bed.ts';
// The broker loads this lazily, and virtual time does not wait for files.
import '../../../../src/kafka/authentication/secured-listeners.ts';

const PASSWORD = 'secret';

/** An operation on the resources with a prefix. */
export type Permission = readonly [AclBinding['operation'], AclBinding['resourceType'], string];

export function securedBroker(address: string, users: readonly string[]): Record<string, string> {
  const passwords = ['broker', ...users].map((user) => `user_${user}="${PASSWORD}"`).join(' ');
  return {
    listeners: `SASL_PLAINTEXT://${address}`,
    'security.inter.broker.protocol': 'SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${PLAIN_LOGIN} username="broker" password="${PASSWORD}" ${passwords};`,
    'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
    'super.users': 'User:broker;User:operator',
    // A broker then checks the Create permission for each topic that it does not know.
    'auto.create.topics.enable': 'true',
  };
}

export function loginOf(username: string) {
  return { ssl: false, sasl: { mechanism: 'plain', username, password: PASSWORD } } as const;
}

export function aclsOf(permissions: Readonly<Record<string, readonly Permission[]>>): AclBinding[] {
  return Object.entries(permissions).flatMap(([user, granted]) =>
    granted.map(([operation, resourceType, resourceName]) => ({
      principal: `User:${user}`,
      host: '*',
      permissionType: 'ALLOW',
      patternType: 'PREFIXED',
      operation,
      resourceType,
      resourceName,
    })),
  );
}
