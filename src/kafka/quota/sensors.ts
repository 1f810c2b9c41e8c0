/** `ClientQuotaManager.InactiveSensorExpirationTimeSeconds` */
const EXPIRY_MS = 3_600_000;
/** Memory limit of each of the two generations. */
const GENERATION_BYTES = 8 * 1024 * 1024;
/** Estimated size of a sensor with all its samples, excluding its name. */
const SENSOR_BYTES = 1000;

/**
 * Per-client sensors, keyed by names that clients choose. An unused sensor is dropped after one to two hours,
 * or sooner if thousands of other names appear. Apache's broker (3.9) keeps them all for the full hour.
 */
export class Sensors<Sensor> {
  readonly #create: () => Sensor;
  #young = new Map<string, Sensor>();
  #old = new Map<string, Sensor>();
  #youngBytes = 0;
  #youngSinceMs = 0;

  constructor(create: () => Sensor) {
    this.#create = create;
  }

  get size(): number {
    return this.#young.size + this.#old.size;
  }

  of(name: string, nowMs: number): Sensor {
    this.#age(nowMs);
    let sensor = this.#young.get(name);
    if (sensor !== undefined) return sensor;
    sensor = this.#old.get(name) ?? this.#create();
    this.#old.delete(name);
    this.#young.set(name, sensor);
    this.#youngBytes += SENSOR_BYTES + 2 * name.length;
    return sensor;
  }

  #age(nowMs: number): void {
    const ageMs = nowMs - this.#youngSinceMs;
    if (ageMs < EXPIRY_MS && this.#youngBytes < GENERATION_BYTES) return;
    this.#old = ageMs < 2 * EXPIRY_MS ? this.#young : new Map();
    this.#young = new Map();
    this.#youngBytes = 0;
    this.#youngSinceMs = nowMs;
  }
}
