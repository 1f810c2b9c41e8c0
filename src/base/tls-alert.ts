const ALERT_AND_MAJOR_VERSION = 0x1503;

/** Whether a connection's first bytes are a TLS alert, which a TLS port sends to a plaintext client. */
export function isTlsAlert(bytes: Buffer): boolean {
  return bytes.length >= 2 && bytes.readUInt16BE(0) === ALERT_AND_MAJOR_VERSION;
}
