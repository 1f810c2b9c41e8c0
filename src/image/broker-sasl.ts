/** Bitnami's variables for users and passwords. */
import { ConfigError } from '../base/config-keys/config-error.ts';
import { PLAIN_MODULE, SCRAM_MODULE } from '../security/sasl/jaas/login-modules.ts';
import { brokerListeners, type Settings, setDefault } from './broker-listeners.ts';
import { jaasEntry, loginOptions, takeUser, takeUsers, type User, userOptions } from './jaas.ts';
import { type Variables, words } from './variables.ts';

export interface ScramUser extends User {
  readonly mechanism: 'SCRAM-SHA-256' | 'SCRAM-SHA-512';
}

const SCRAM_MECHANISMS = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

/**
 * Sets the JAAS configuration of each SASL listener, and returns the SCRAM credentials to store. The variables
 * stay untaken if no listener uses SASL.
 */
export function takeBitnamiUsers(
  variables: Variables,
  settings: Settings,
  hasJaasFile: boolean,
): ScramUser[] {
  const listeners = brokerListeners(settings).filter(({ protocol }) => protocol.startsWith('SASL_'));
  if (listeners.length === 0) return [];
  const clients = takeUsers(variables, 'KAFKA_CLIENT_USERS', 'KAFKA_CLIENT_PASSWORDS');
  const broker = takeUser(variables, 'KAFKA_INTER_BROKER_USER', 'KAFKA_INTER_BROKER_PASSWORD');
  const everyone = broker === undefined ? clients : [...clients, broker];
  if (everyone.length === 0) return [];
  setDefault(settings, 'sasl.enabled.mechanisms', ['PLAIN', ...SCRAM_MECHANISMS].join(','));
  const interBroker = (
    settings.get('inter.broker.listener.name') ?? settings.get('security.inter.broker.protocol')
  )?.toUpperCase();
  const scram = new Set<ScramUser['mechanism']>();
  let isUsed = false;
  for (const { name } of listeners) {
    const prefix = `listener.name.${name.toLowerCase()}.`;
    const enabled =
      settings.get(`${prefix}sasl.enabled.mechanisms`) ?? settings.get('sasl.enabled.mechanisms');
    const mechanisms = words(enabled);
    const own = name === interBroker ? broker : undefined;
    if (name === interBroker) {
      if (own === undefined && !hasJaasFile)
        throw new ConfigError(
          `brokers connect to each other through ${name}, which uses SASL: set KAFKA_INTER_BROKER_USER and KAFKA_INTER_BROKER_PASSWORD. There are no default passwords`,
        );
      setDefault(settings, 'sasl.mechanism.inter.broker.protocol', mechanisms[0]);
    }
    for (const mechanism of mechanisms) {
      const scramMechanism = SCRAM_MECHANISMS.find((each) => each === mechanism);
      if (scramMechanism !== undefined) scram.add(scramMechanism);
      if (hasJaasFile || (scramMechanism === undefined && mechanism !== 'PLAIN')) continue;
      const login = own === undefined ? [] : loginOptions(own);
      const entry = scramMechanism
        ? jaasEntry(SCRAM_MODULE, login)
        : jaasEntry(PLAIN_MODULE, [...login, ...userOptions(own === undefined ? clients : everyone)]);
      const key = `${prefix}${mechanism.toLowerCase()}.sasl.jaas.config`;
      setDefault(settings, key, entry);
      isUsed ||= settings.get(key) === entry;
    }
  }
  if (!isUsed && scram.size === 0)
    throw new ConfigError(
      'the users in KAFKA_CLIENT_USERS and KAFKA_INTER_BROKER_USER would have no effect, because another JAAS configuration or mechanism is used: remove one of them',
    );
  const isBrokerScram = settings.get('sasl.mechanism.inter.broker.protocol')?.startsWith('SCRAM') === true;
  const stored = new Map((isBrokerScram ? everyone : clients).map((user) => [user.name, user]));
  return [...scram].flatMap((mechanism) => [...stored.values()].map((user) => ({ mechanism, ...user })));
}
