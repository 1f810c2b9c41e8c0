/** A handshake record, followed by the major version. */
const TLS_START = 0x1603;
/** The methods of requests, the HTTP/2 preface, and a response. */
const HTTP_STARTS = ['GET ', 'HEAD', 'POST', 'PUT ', 'DELE', 'OPTI', 'PATC', 'CONN', 'PRI ', 'HTTP'];

/**
 * A suffix for the error about a message whose first four bytes, given as an int32, are those of TLS or HTTP.
 * Otherwise an empty string. Both servers and clients report it.
 */
export function otherProtocolHint(start: number): string {
  if (start >>> 16 === TLS_START)
    return '; the other side seems to use TLS, but this side does not: check the port and the security settings';
  const text = String.fromCharCode(...[24, 16, 8, 0].map((shift) => (start >>> shift) & 0xff));
  return HTTP_STARTS.includes(text)
    ? '; the other side seems to use HTTP, but this side does not: check the port'
    : '';
}
