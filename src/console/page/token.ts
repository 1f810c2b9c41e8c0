const KEY = 'token';

/** Not a cookie, which every other port of the machine would be sent too. */
export function currentToken(): string | null {
  return sessionStorage.getItem(KEY);
}

export function keepToken(token: string): void {
  sessionStorage.setItem(KEY, token);
}

/** The address that was printed has it behind `#`, which no request carries. It is not left in the history. */
export function takeTokenFromAddress(): void {
  const token = /^#token=(.+)$/.exec(location.hash)?.[1];
  if (token === undefined) return;
  keepToken(token);
  history.replaceState(null, '', '#/');
}
