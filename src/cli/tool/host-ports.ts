import type { OptionSpecs } from '../jopt/option-spec.ts';
import { usageExit } from './tool.ts';

/** Whether each comma-separated address has a port (`ToolsUtils.validatePortOrDie`). */
export function hasPorts(addresses: string): boolean {
  return addresses.split(',').every((address) => /^.*?\[?[0-9a-zA-Z\-%._:]*\]?:[0-9]+$/.test(address));
}

/** Exits with the usage if an address has no port (`ToolsUtils.validateBootstrapServer`). */
export function requireHostPorts(specs: OptionSpecs, addresses: string): void {
  if (addresses.trim() === '') throw usageExit(specs, 'The broker address is empty: write HOST:PORT\n');
  if (!hasPorts(addresses)) {
    throw usageExit(specs, 'An address has no port: write HOST:PORT, with commas between addresses\n');
  }
}
