import { href } from '../../common/address.ts';
import { useRead } from '../../common/hooks.ts';
import { bytes } from '../../ui/format.ts';
import { Text } from '../../ui/text.tsx';
import { t } from './texts.ts';

/** A notice for each log directory with little free space. */
export function LowDisks() {
  const { data } = useRead('lowDisks', {}, { everyMs: 10_000 });
  return (
    <>
      {data?.map(({ brokerId, path, freeBytes, reserveBytes, topics }) => (
        <p key={`${brokerId} ${path}`} class={freeBytes < reserveBytes ? 'notice bad' : 'notice warn'}>
          <span>
            {t.lowSpace(brokerId, bytes(freeBytes))} <Text>{path}</Text>
            <br />
            {topics.length > 0 && t.largestTopics}{' '}
            {topics.map(({ topic, sizeBytes }, index) => (
              <span key={topic}>
                {index > 0 && ', '}
                <a href={href('topic', { name: topic })}>
                  <Text>{topic}</Text>
                </a>{' '}
                ({bytes(sizeBytes)})
              </span>
            ))}
            <br />
            {t.freeSpace} <code>streamkeeper topic delete TOPIC</code>
          </span>
        </p>
      ))}
    </>
  );
}
