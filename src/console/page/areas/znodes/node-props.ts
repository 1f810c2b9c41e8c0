import type { Znode } from '../../../api/znodes.ts';

export interface NodeProps {
  readonly path: string;
  readonly node: Znode;
  reload(): void;
}
