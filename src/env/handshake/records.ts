/** TLS record types, from the first byte of a record. */
export const RECORD = { alert: 0x15, handshake: 0x16, data: 0x17 } as const;

/** The alerts that this code sends or distinguishes. */
export const ALERT = {
  handshakeFailure: 40,
  badCertificate: 42,
  certificateUnknown: 46,
  protocolVersion: 70,
  internalError: 80,
} as const;

/** JDK 17 sends one alert for a missing client certificate, and another for any invalid one. */
export function alertOnCertificate(isShown: boolean): number {
  return isShown ? ALERT.certificateUnknown : ALERT.badCertificate;
}

export const FATAL = 2;

/** An unencrypted fatal alert, as sent before keys are established. */
export function plainAlert(alert: number): Buffer {
  return Buffer.of(RECORD.alert, 3, 3, 0, 2, FATAL, alert);
}

export const PLAIN_ALERT_BYTES = 7;
