/** The first byte of a record says what it holds. */
export const RECORD = { alert: 0x15, handshake: 0x16, data: 0x17 } as const;

/** The alerts that are sent from here, or told apart. */
export const ALERT = {
  handshakeFailure: 40,
  badCertificate: 42,
  certificateUnknown: 46,
  protocolVersion: 70,
  internalError: 80,
} as const;

/** JDK 17 has one alert for a client without a certificate, and one for all that can be wrong with one. */
export function alertOnCertificate(isShown: boolean): number {
  return isShown ? ALERT.certificateUnknown : ALERT.badCertificate;
}

export const FATAL = 2;

/** A fatal alert as it travels before there are keys. */
export function plainAlert(alert: number): Buffer {
  return Buffer.of(RECORD.alert, 3, 3, 0, 2, FATAL, alert);
}

export const PLAIN_ALERT_BYTES = 7;
