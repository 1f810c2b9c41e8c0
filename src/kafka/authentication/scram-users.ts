import type { Log } from '../../env/log.ts';
import {
  parseCredential,
  type ScramCredential,
  type ScramMechanism,
  scramMechanisms,
} from '../../security/sasl/scram-credential.ts';
import type { EntityConfigs } from '../dynamic-config/entity-configs.ts';
import { defaultEntity, desanitize, sanitize } from '../zk/znodes/entity-config.ts';

/** Caches the SCRAM credentials in user configs, in sync with ZooKeeper (`CredentialProvider`, 3.9). */
export class ScramUsers {
  private readonly log: Log;
  /** Keyed by mechanism and user name, separated by a space. */
  private readonly credentials = new Map<string, ScramCredential>();

  constructor(entities: EntityConfigs, log: Log) {
    this.log = log;
    entities.follow('users', (entity, config) => this.set(entity, config));
  }

  credentialOf(mechanism: ScramMechanism, user: string): ScramCredential | undefined {
    return this.credentials.get(`${mechanism.name} ${user}`);
  }

  private set(entity: string, config: ReadonlyMap<string, string>): void {
    const user = desanitize(entity);
    // This also skips user/client entities. A znode with a noncanonical name could not be altered or deleted
    // by user name.
    if (entity === defaultEntity || sanitize(user) !== entity) return;
    for (const { name: mechanism } of scramMechanisms) {
      const text = config.get(mechanism);
      const credential = text === undefined ? undefined : parseCredential(text);
      if (credential === undefined) this.credentials.delete(`${mechanism} ${user}`);
      else this.credentials.set(`${mechanism} ${user}`, credential);
      if (text === undefined || credential !== undefined) continue;
      this.log.error('a SCRAM credential in ZooKeeper is damaged: set it again with kafka-configs', {
        user,
        mechanism,
      });
    }
  }
}
