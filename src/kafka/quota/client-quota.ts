import { Sensors } from './sensors.ts';

/** Whom a quota is for. A part is a name, null for the default, or undefined where the entity has none. */
export interface QuotaEntity {
  readonly user: string | null | undefined;
  readonly clientId: string | null | undefined;
}

/** The quota that holds for a client, and the sensor that it shares with all who count against the same. */
export interface Allowance<Sensor> {
  readonly limit: number;
  readonly sensor: Sensor;
}

type Part = QuotaEntity['user'];

/** One kind of quota, such as `producer_byte_rate`, of all users and clients (`ClientQuotaManager.DefaultQuotaCallback`, 3.9). */
export class ClientQuota<Sensor> {
  /** By user, then by client id. */
  readonly #limits = new Map<Part, Map<Part, number>>();
  readonly #sensors: Sensors<Sensor>;

  constructor(createSensor: () => Sensor) {
    this.#sensors = new Sensors(createSensor);
  }

  get isEmpty(): boolean {
    return this.#limits.size === 0;
  }

  /** Undefined removes it. What has been measured stays. */
  set({ user, clientId }: QuotaEntity, limit: number | undefined): void {
    const ofUser = this.#limits.get(user) ?? new Map<Part, number>();
    if (limit === undefined) ofUser.delete(clientId);
    else ofUser.set(clientId, limit);
    if (ofUser.size === 0) this.#limits.delete(user);
    else this.#limits.set(user, ofUser);
  }

  /**
   * The most specific entity wins, the user counting before the client id. A default is no common pot: it gives each user or
   * client id a quota of its own. Clients share a sensor when they agree in the parts that the entity has.
   */
  allowanceOf(user: string, clientId: string, nowMs: number): Allowance<Sensor> | undefined {
    for (const userPart of [user, null]) {
      const ofUser = this.#limits.get(userPart);
      if (ofUser === undefined) continue;
      if (ofUser.has(clientId) || ofUser.has(null)) return this.#allowance(user, clientId, nowMs);
      if (ofUser.has(undefined)) return this.#allowance(user, '', nowMs);
    }
    return this.#allowance('', clientId, nowMs);
  }

  /** The limit goes by the name of the sensor, in which an empty part is none: no default holds for an empty client id. */
  #allowance(user: string, clientId: string, nowMs: number): Allowance<Sensor> | undefined {
    const limit =
      user === ''
        ? this.#limitBelow(undefined, clientId)
        : (this.#limitBelow(user, clientId) ?? this.#limitBelow(null, clientId));
    if (limit === undefined) return undefined;
    return { limit, sensor: this.#sensors.of(`${user.length}:${user}${clientId}`, nowMs) };
  }

  #limitBelow(user: Part, clientId: string): number | undefined {
    const ofUser = this.#limits.get(user);
    return clientId === '' ? ofUser?.get(undefined) : (ofUser?.get(clientId) ?? ofUser?.get(null));
  }
}
