import { useContext } from 'preact/hooks';
import type { Trouble } from '../../../api/topics.ts';
import { OutdatedContext } from '../../common/hooks.ts';
import { count } from '../../ui/format.ts';
import { t } from './texts.ts';

const WARNINGS: readonly Trouble[] = ['min-isr-unknown', 'under-replicated', 'follower-unreachable'];

/** Shows a badge for each problem, with the number of affected partitions if given. */
export function Troubles({ troubles }: { troubles: readonly (readonly [Trouble, number?])[] }) {
  const isOutdated = useContext(OutdatedContext);
  if (troubles.length === 0 && isOutdated) return <span class="badge faint">{t.unknownHealth}</span>;
  if (troubles.length === 0) return <span class="badge good">{t.healthy}</span>;
  return (
    <span class="row">
      {troubles.map(([trouble, partitions]) => (
        <span key={trouble} class={WARNINGS.includes(trouble) ? 'badge warn' : 'badge bad'}>
          {partitions && count(partitions)} {t[trouble]}
        </span>
      ))}
    </span>
  );
}
