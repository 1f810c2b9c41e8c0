import type { PartitionRow } from '../../../api/topics.ts';
import { Text } from '../../ui/text.tsx';
import { t } from './texts.ts';

/** Tells the operator how to give a leader to a partition that has none. */
export function Waiting({ row: { partition, waiting } }: { row: PartitionRow }) {
  if (waiting === undefined) return null;
  const { lostOn, isIsrStopped, best, unknown, preferredByApache, command } = waiting;
  return (
    <p class="notice bad">
      <span>
        {(isIsrStopped ? t.isrStopped : t.lostLog)(String(partition), String(lostOn))}{' '}
        {unknown.length > 0 && t.mayHaveMore(unknown.join(', '))}{' '}
        {best !== null && (
          <>
            {t.mostData(String(best.brokerId), String(best.endOffset))}{' '}
            <code>
              <Text>{command}</Text>
            </code>{' '}
            {preferredByApache.length > 0 && t.stopFirst(preferredByApache.join(', '))}
          </>
        )}
      </span>
    </p>
  );
}
