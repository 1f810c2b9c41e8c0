import { useState } from 'preact/hooks';
import type { Cursor } from '../../../api/records.ts';
import { type Address, href } from '../../common/address.ts';
import { useAbout } from '../../common/hooks.ts';
import { Browse } from './browse.tsx';
import { choiceOf, type Place, recordHref } from './choice.ts';
import { Chooser } from './chooser.tsx';
import { ProduceDialog } from './produce.tsx';
import { Tail } from './tail.tsx';
import { t } from './texts.ts';

interface Mode {
  /** The URL whose records are being tailed. Navigating elsewhere stops the tail. */
  readonly liveAt?: string | undefined;
  /** Incremented to restart the view. */
  readonly round: number;
  /** The position and URL at which a tail was stopped. */
  readonly left?: { readonly before: Cursor; readonly address: string };
}

export function Records({ topic, query }: { topic: string; query: Address['query'] }) {
  const [mode, setMode] = useState<Mode>({ round: 0 });
  const [isProducing, setProducing] = useState(false);
  const [written, setWritten] = useState<Place>();
  const address = href('topic', query);
  const isLive = mode.liveAt === address;
  const choice = choiceOf(topic, query);
  const round = mode.round + 1;
  const onWritten = (place: Place) => {
    setWritten(place);
    if (!isLive && choice.from === 'newest') setMode({ round });
  };
  const produce = !useAbout().isReadOnly && (
    <button type="button" onClick={() => setProducing(true)}>
      {t.produce}
    </button>
  );
  const common = { onWritten, buttons: produce };
  const from = mode.left?.address === address ? { before: mode.left.before } : choice.from;
  return (
    <div class="stack">
      <Chooser
        topic={topic}
        query={query}
        onChosen={(to, live) => {
          setWritten(undefined);
          setMode({ liveAt: live ? to : undefined, round });
        }}
      />
      {written && (
        <p class="notice good" role="status">
          <a href={recordHref(written)} onClick={() => setMode({ round })}>
            {t.written(written.topic, written.partition, written.offset)}
          </a>
        </p>
      )}
      {isLive ? (
        <Tail
          key={`${round}${address}`}
          selection={choice.selection}
          onBrowse={(before) => setMode({ round, left: { before, address } })}
          {...common}
        />
      ) : (
        <Browse key={`${round}${address}`} choice={choice} first={from} {...common} />
      )}
      {isProducing && (
        <ProduceDialog topic={topic} onWritten={onWritten} onClose={() => setProducing(false)} />
      )}
    </div>
  );
}
