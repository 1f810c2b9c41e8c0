import type { Trouble } from '../../../api/topics.ts';
import { count } from '../../ui/format.ts';
import { t } from './texts.ts';

/** Each with the number of partitions that have it, where it is about several. */
export function Troubles({ troubles }: { troubles: readonly (readonly [Trouble, number?])[] }) {
  if (troubles.length === 0) return <span class="badge good">{t.healthy}</span>;
  return (
    <span class="row">
      {troubles.map(([trouble, partitions]) => (
        <span key={trouble} class={trouble === 'under-replicated' ? 'badge warn' : 'badge bad'}>
          {partitions && count(partitions)} {t[trouble]}
        </span>
      ))}
    </span>
  );
}
