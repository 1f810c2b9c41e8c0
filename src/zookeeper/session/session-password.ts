import { createHmac } from 'node:crypto';

/** Mixed into session ids (ZooKeeperServer.superSecret). It is a public constant, not a secret. */
const SALT = 0xb3415c00n;

const PASSWORD_BYTES = 16;

/** Constants of java.util.Random's generator. */
const MULTIPLIER = 0x5deece66dn;
const INCREMENT = 0xbn;
const STATE_BITS = 48;

/**
 * The password of a session. Apache's servers derive it from the session id alone (`new java.util.Random(id ^
 * superSecret).nextBytes(16)`), so that a client can move between servers, and this server must match them.
 * It protects against mistakes but not attackers, unless the servers share a `secret`.
 */
export function sessionPassword(sessionId: bigint, secret?: string): Buffer {
  if (secret !== undefined)
    return createHmac('sha256', secret).update(`session ${sessionId}`).digest().subarray(0, PASSWORD_BYTES);
  const password = Buffer.allocUnsafe(PASSWORD_BYTES);
  let state = BigInt.asUintN(STATE_BITS, sessionId ^ SALT ^ MULTIPLIER);
  for (let at = 0; at < PASSWORD_BYTES; at += 4) {
    state = BigInt.asUintN(STATE_BITS, state * MULTIPLIER + INCREMENT);
    password.writeUInt32LE(Number(state >> 16n), at);
  }
  return password;
}
