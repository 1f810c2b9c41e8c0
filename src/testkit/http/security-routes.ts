import { isAbsolute } from 'node:path';
import * as v from 'valibot';
import type { TestSecurity } from '../security/security-types.ts';
import type { Routes } from './cluster-pool.ts';
import { ACL, MECHANISM } from './cluster-request.ts';
import { mapOf, type ObjectOf, route } from './route.ts';

const text = v.nullable(v.string());

const CLIENT_SETTINGS = {
  java: mapOf(v.string()),
  librdkafka: mapOf(v.string()),
  python: v.pipe(
    mapOf(v.string()),
    v.description('Arguments of kafka-python and aiokafka. Build their `ssl_context` from `tls`'),
  ),
  tls: v.nullable(v.object({ ca: v.string(), certificate: text, key: text })),
  user: text,
  password: text,
};

const STORED_ACL = v.object({
  principal: v.string(),
  operation: v.string(),
  resourceType: v.string(),
  resourceName: v.string(),
  patternType: v.string(),
  permissionType: v.string(),
  host: v.string(),
});

function clientSettings(
  bootstrapServers: string,
  user?: ReturnType<TestSecurity['user']>,
): ObjectOf<typeof CLIENT_SETTINGS> {
  const address = { 'bootstrap.servers': bootstrapServers };
  const { ssl, sasl } = user?.options ?? {};
  const protocol = user?.java['security.protocol'];
  return {
    java: { ...user?.java, ...address },
    librdkafka: { ...user?.librdkafka, ...address },
    python: {
      bootstrap_servers: bootstrapServers,
      ...(protocol && { security_protocol: protocol }),
      ...(user &&
        sasl && {
          sasl_mechanism: sasl.mechanism.toUpperCase(),
          sasl_plain_username: user.name,
          sasl_plain_password: user.password,
        }),
    },
    tls: ssl ? { ca: ssl.ca, certificate: ssl.cert ?? null, key: ssl.key ?? null } : null,
    user: user?.name ?? null,
    password: user && sasl ? user.password : null,
  };
}

export const SECURITY_ROUTES: Routes = {
  'POST /clusters/:cluster/client-settings': route(
    {
      summary: 'Get the settings with which clients connect, by default as the first user besides admin',
      takes: {
        user: v.exactOptional(v.string()),
        mechanism: v.exactOptional(MECHANISM),
        containers: v.exactOptional(v.boolean()),
      },
      gives: CLIENT_SETTINGS,
    },
    ({ lease, cluster }, { user, mechanism, containers }) => {
      const { bootstrapServers } = cluster;
      const needsUser = lease.plan.options.security || (user ?? mechanism) !== undefined;
      return clientSettings(
        containers ? cluster.containers.bootstrapServers : bootstrapServers,
        needsUser ? cluster.security.user(user, mechanism) : undefined,
      );
    },
  ),
  'POST /clusters/:cluster/write-certificates': route(
    {
      summary:
        "Write the CA's certificate and a user's certificate and key, as PEM files and PKCS #12 stores",
      takes: {
        directory: v.pipe(v.string(), v.description('An absolute path')),
        user: v.exactOptional(v.string()),
        password: v.exactOptional(v.pipe(v.string(), v.description('Of both stores. Default: changeit'))),
      },
      gives: {
        ca: v.string(),
        certificate: v.string(),
        key: v.string(),
        trustStore: v.string(),
        keyStore: v.string(),
        password: v.string(),
      },
    },
    ({ cluster }, { directory, ...options }) => {
      // The caller may have another working directory.
      if (!isAbsolute(directory)) throw new TypeError('directory must be an absolute path');
      return cluster.security.writeCertificates(directory, options);
    },
  ),
  'GET /clusters/:cluster/acls': route(
    { summary: 'List the ACLs', gives: { acls: v.array(STORED_ACL) } },
    async ({ cluster }) => ({ acls: [...(await cluster.security.describeAcls())] }),
  ),
  'POST /clusters/:cluster/acls/create': route(
    { summary: 'Create ACLs, and wait until the brokers apply them', takes: { acls: v.array(ACL) } },
    ({ cluster }, { acls }) => cluster.security.createAcls(acls),
  ),
  'POST /clusters/:cluster/acls/delete': route(
    {
      summary: 'Delete existing ACLs, and wait until the brokers have dropped them',
      takes: { acls: v.array(ACL) },
    },
    ({ cluster }, { acls }) => cluster.security.deleteAcls(acls),
  ),
};
