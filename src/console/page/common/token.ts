const KEY = 'token';
/** Said on the window when the server has refused the token, or wants one. */
export const TOKEN_REFUSED = 'token-refused';

/** Not a cookie, which every other port of the machine would be sent too. */
export function currentToken(): string | null {
  return sessionStorage.getItem(KEY);
}

export function keepToken(token: string): void {
  // What no header can carry would fail every call before the server could refuse it.
  sessionStorage.setItem(KEY, token.trim().replace(/[^!-~]/g, '?'));
}

/** The address that was printed has it behind `#`, which no request carries. It is not left in the history. */
export function takeTokenFromAddress(): boolean {
  const token = /^#token=(.+)$/.exec(location.hash)?.[1];
  if (token === undefined) return false;
  keepToken(token);
  history.replaceState(null, '', '#/');
  return true;
}
