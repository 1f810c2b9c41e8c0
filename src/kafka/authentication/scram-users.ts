import { getOrPut } from '../../base/collections.ts';
import type { Log } from '../../env/log.ts';
import {
  parseCredential,
  type ScramCredential,
  type ScramMechanism,
  scramMechanisms,
} from '../../security/sasl/scram-credential.ts';
import type { EntityConfigs } from '../dynamic-config/entity-configs.ts';
import { defaultEntity, desanitize, sanitize } from '../zk/znodes/entity-config.ts';
import type { AuthenticatingConnection } from './authenticating-connection.ts';

/** Caches the SCRAM credentials in user configs, in sync with ZooKeeper (`CredentialProvider`, 3.9). */
export class ScramUsers {
  private readonly log: Log;
  /** Keyed by mechanism and user name, separated by a space. */
  private readonly credentials = new Map<string, ScramCredential>();
  /** The open connections, by the key of their credential. */
  private readonly connections = new Map<string, Set<AuthenticatingConnection>>();

  constructor(entities: EntityConfigs, log: Log) {
    this.log = log;
    entities.follow('users', (entity, config, isReadable) => this.set(entity, config, isReadable));
  }

  credentialOf(mechanism: ScramMechanism, user: string): ScramCredential | undefined {
    return this.credentials.get(`${mechanism.name} ${user}`);
  }

  /** Closes a connection once the credential of its login is deleted. Apache's broker keeps it open. */
  closeOnDeletion(connection: AuthenticatingConnection): void {
    const { account, info } = connection;
    if (info.isByToken || account === undefined) return;
    if (!scramMechanisms.some(({ name }) => name === account.mechanism)) return;
    const key = `${account.mechanism} ${account.user}`;
    const open = getOrPut(this.connections, key, () => new Set()).add(connection);
    info.closeListeners.add(() => {
      if (open.delete(connection) && open.size === 0) this.connections.delete(key);
    });
    // The credential may have been deleted during the exchange.
    if (!this.credentials.has(key)) connection.revoke();
  }

  private set(entity: string, config: ReadonlyMap<string, string>, isReadable: boolean): void {
    const user = desanitize(entity);
    // This also skips user/client entities. A znode with a noncanonical name could not be altered or deleted
    // by user name.
    if (entity === defaultEntity || sanitize(user) !== entity) return;
    for (const { name: mechanism } of scramMechanisms) {
      const text = config.get(mechanism);
      const key = `${mechanism} ${user}`;
      const credential = text === undefined ? undefined : parseCredential(text);
      if (credential === undefined) this.credentials.delete(key);
      else this.credentials.set(key, credential);
      // A damaged znode or credential only prevents new logins, so that it does not stop running applications.
      if (text === undefined && isReadable)
        for (const connection of this.connections.get(key) ?? []) connection.revoke();
      if (text === undefined || credential !== undefined) continue;
      this.log.error('a SCRAM credential in ZooKeeper is damaged: set it again with kafka-configs', {
        user,
        mechanism,
      });
    }
  }
}
