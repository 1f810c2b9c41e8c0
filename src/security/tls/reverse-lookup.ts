import type { Net } from '../../env/net.ts';

/** The owner of an address chooses its PTR record, so the name counts only if it resolves to the address, as in Java's `InetAddress`. */
export async function confirmedNameOf(net: Net, address: string): Promise<string | undefined> {
  const name = await net.reverse?.(address);
  if (name === undefined) return undefined;
  const addresses = await net.resolve(name).catch((): string[] => []);
  return addresses.includes(address) ? name : undefined;
}
