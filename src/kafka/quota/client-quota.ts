import { Sensors } from './sensors.ts';

/** The entity that a quota applies to. Each field is a name, null for the default, or undefined if absent. */
export interface QuotaEntity {
  readonly user: string | null | undefined;
  readonly clientId: string | null | undefined;
}

/** A client's effective quota, and the sensor that it shares with other clients under the same quota. */
export interface Allowance<Sensor> {
  readonly limit: number;
  readonly sensor: Sensor;
}

type Part = QuotaEntity['user'];

/**
 * One quota type, such as `producer_byte_rate`, for all users and clients
 * (`ClientQuotaManager.DefaultQuotaCallback`, 3.9).
 */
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

  /** An undefined limit removes the quota. Recorded usage is kept. */
  set({ user, clientId }: QuotaEntity, limit: number | undefined): void {
    const ofUser = this.#limits.get(user) ?? new Map<Part, number>();
    if (limit === undefined) ofUser.delete(clientId);
    else ofUser.set(clientId, limit);
    if (ofUser.size === 0) this.#limits.delete(user);
    else this.#limits.set(user, ofUser);
  }

  /**
   * The most specific entity wins, and the user takes precedence over the client id. A default quota is not
   * shared: each user or client id gets its own. Clients share a sensor if they match in the entity's fields.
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

  /**
   * Looks up the limit by the sensor's name, in which an empty field is absent. So no default applies to an
   * empty client id.
   */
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
