import type { ComponentType } from 'preact';
import type { Address } from './address.ts';

/** A page of the console. */
export interface View {
  /** The view's name in URLs. */
  readonly name: string;
  title(): string;
  readonly needs?: 'kafka' | 'zookeeper' | 'registry' | 'connect' | 'lab';
  /** The view whose menu entry this one belongs to. If omitted, it has its own entry. */
  readonly within?: string;
  readonly Page: ComponentType<Pick<Address, 'query'>>;
}
