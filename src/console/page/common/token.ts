const KEY = 'token';
/** The window event dispatched when the server rejects the token or requires one. */
export const TOKEN_REFUSED = 'token-refused';

/** Kept in session storage, because a cookie would also be sent to every other port on the host. */
export function currentToken(): string | null {
  return sessionStorage.getItem(KEY);
}

export function keepToken(token: string): void {
  // Replace characters that are invalid in a header. They would fail every call before the server could
  // reject the token.
  sessionStorage.setItem(KEY, token.trim().replace(/[^!-~]/g, '?'));
}

/**
 * Takes the token from the URL fragment, which is never sent in requests, and removes it from the browser
 * history.
 */
export function takeTokenFromAddress(): boolean {
  const token = /^#token=(.+)$/.exec(location.hash)?.[1];
  if (token === undefined) return false;
  keepToken(token);
  history.replaceState(null, '', '#/');
  return true;
}
