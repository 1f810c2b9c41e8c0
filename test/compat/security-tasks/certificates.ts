/** The tasks that renew certificates and replace the CA. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'node:tls';
import { until } from '../../../tools/until.ts';
import { readManual } from '../../support/docs/manual.ts';
import { type Site, withPkcs12 } from './site.ts';
import { assertRefused, type Stage } from './stage.ts';
import { configureBrokerLogin } from './users.ts';

/** The applications must start within this time. */
const FIRST_LIFETIME_MS = 75_000;
/** Servers check their files every second. */
const RELOAD_MS = 3000;
const USERS = ['app', 'java', 'counter', 'console', 'registry', 'connect'];

const CA_CONFIG = `[ca]
default_ca=own
[own]
database=index
unique_subject=no
new_certs_dir=.
rand_serial=yes
serial=serial
default_md=sha256
policy=any
[any]
commonName=supplied
`;

/** The page's commands for all certificates. Host `three` and the user `app` have PKCS12 key stores. */
function renewal(site: Site): string {
  return [
    site.block('issue one', { 'admin app': `admin ${USERS.join(' ')}` }),
    site.block('pkcs12'),
    site.block('pkcs12', { three: 'app' }).replace(/^upload .*/m, ''),
  ].join('\n');
}

/** Installs certificates that expire during the run. The guide's `issue` can count only in days. */
export async function issueShortLived(site: Site): Promise<void> {
  const end = new Date(Date.now() + FIRST_LIFETIME_MS).toISOString().replace(/\D/g, '').slice(2, 14);
  site.write('ca.cnf', CA_CONFIG);
  site.write('index', '');
  await site.shell(`issue() {
    openssl req $new_key -subj "/CN=$2" -keyout $1.pem -out $1.csr
    openssl ca -batch -notext -config ca.cnf -cert ca.pem -keyfile ca.key -in $1.csr -enddate ${end}Z -extfile <(echo $3) >> $1.pem
  }
  ${renewal(site)}`);
  for (const user of USERS) {
    const properties = site.read('admin.properties').replaceAll('admin', user);
    site.write(`${user}.properties`, user === 'app' ? withPkcs12(properties) : properties);
  }
}

/** The password listener accepts a certificate without `clientAuth`, but ZooKeeper's peers do not. */
export async function undoWrongRenewal(site: Site): Promise<void> {
  const page = readManual('docs/operations/security-tasks.md');
  const [, warning, backup] = /log for \[`(.+?)`.* restore `(.+?)`/.exec(page) ?? [];
  assert(warning !== undefined, 'the page does not say how to check a renewal');
  await site.shell(`issue wrong broker $'subjectAltName=IP:127.0.0.1,DNS:one.example.org\\nextendedKeyUsage=serverAuth'
    upload wrong.pem one host.pem`);
  await until('one listener reloads and the other warns', async () => {
    const log = await site.shell('ssh one "cat /var/lib/streamkeeper/logs/kafka*"');
    return log.includes('reloaded') && log.includes(warning);
  });
  await site.shell(`ssh one "cd /etc/streamkeeper && mv ${backup} host.pem"`);
  await delay(RELOAD_MS);
  // Host `one` must reconnect to the others without a restart of its own.
  await site.restartEnsemble(site.hosts.slice(1));
  await site.shell('streamkeeper topic create renewed -r 3');
}

export async function renewCertificates(stage: Stage): Promise<void> {
  const { site, say } = stage;
  const old = site.clientOptions('admin');
  const expiryMs = Date.parse(new X509Certificate(site.read('one.pem')).validTo);
  await verifyPresentedCertificates(stage);
  await renew(stage);
  const leftMs = expiryMs - Date.now();
  assert(leftMs > 0, 'the machine is too slow: the certificates expired before they were renewed');
  say(`the old certificates expire in ${Math.round(leftMs / 1000)} s`);
  await delay(leftMs + 2000);
  await assertRefused(old, /SSL_AUTHENTICATION_FAILED/);
  await restartServers(stage);
}

export async function replaceCa(stage: Stage): Promise<void> {
  const { site, applications } = stage;
  await site.runBlock('old-ca.key');
  const old = site.clientOptions('admin');
  await Promise.all([delay(RELOAD_MS), applications.restart('java', 'python', 'node')]);
  await renew(stage);
  await site.runBlock('cp new-ca.pem');
  await delay(RELOAD_MS);
  await assertRefused(old, /SSL_AUTHENTICATION_FAILED/);
  // This restart also gives the brokers the password that a later task rotates.
  await configureBrokerLogin(site, 'broker-a');
  await restartServers(stage);
}

async function renew(stage: Stage): Promise<void> {
  const { site, applications } = stage;
  await site.shell(renewal(site));
  await Promise.all([delay(RELOAD_MS), applications.restart('java')]);
  await verifyPresentedCertificates(stage);
}

async function verifyPresentedCertificates({ site, services }: Stage): Promise<void> {
  const stale: string[] = [];
  for (const { name, kafkaPort, saslPort, clientPort, electionPort } of site.hosts) {
    const { registry, connect } = services.ports;
    const ports = {
      kafkaPort,
      saslPort,
      clientPort,
      electionPort,
      ...(name === 'one' && { registry, connect }),
    };
    for (const [purpose, port] of Object.entries(ports))
      if (!(await presentsCertificate(site, name, port))) stale.push(`${purpose} of ${name}`);
  }
  assert(stale.length === 0, `these ports still present the old certificate: ${stale.join(', ')}`);
}

async function presentsCertificate(site: Site, host: string, port: number): Promise<boolean> {
  const { ssl } = site.clientOptions(host);
  const socket = connect({ host: '127.0.0.1', port, ...ssl });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(30_000) });
    return socket.getPeerCertificate().fingerprint256 === new X509Certificate(ssl.cert).fingerprint256;
  } finally {
    socket.destroy();
  }
}

/** Open connections outlive their certificates, so only this shows that every program has the new files. */
async function restartServers({ site, say }: Stage): Promise<void> {
  say('restarting each ZooKeeper server');
  await site.restartEnsemble();
  say('restarting each broker');
  await site.restartBrokers();
}
