const ALERT_AND_MAJOR_VERSION = 0x1503;

/** Whether the first bytes of a connection are what a port of TLS answers to a plain client. */
export function isTlsAlert(bytes: Buffer): boolean {
  return bytes.length >= 2 && bytes.readUInt16BE(0) === ALERT_AND_MAJOR_VERSION;
}
