import type { ComponentType } from 'preact';
import type { Address } from './address.ts';

/** What is shown for an address. */
export interface View {
  /** Its name in addresses. */
  readonly name: string;
  title(): string;
  readonly needs?: 'kafka' | 'zookeeper';
  /** The view under whose entry of the menu it stands; without one it has an entry of its own. */
  readonly within?: string;
  readonly Page: ComponentType<Pick<Address, 'query'>>;
}
