/** Whether a name can be part of a URL's path. */
export function isAddressable(name: string): boolean {
  return !/^\.\.?$|\p{Cs}/u.test(name);
}

export function connectorPath(name: string): string {
  return `/connectors/${encodeURIComponent(name)}`;
}
