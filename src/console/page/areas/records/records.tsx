import { useState } from 'preact/hooks';
import type { Cursor } from '../../../api/records.ts';
import type { Address } from '../../address.ts';
import { useAbout } from '../../hooks.ts';
import { Browse } from './browse.tsx';
import { choiceOf, type Place, recordHref } from './choice.ts';
import { Chooser } from './chooser.tsx';
import { ProduceDialog } from './produce.tsx';
import { Tail } from './tail.tsx';
import { t } from './texts.ts';

interface Mode {
  readonly isLive: boolean;
  /** Each begins anew. */
  readonly round: number;
  /** Where a tail was left, and under which address. */
  readonly left?: { readonly before: Cursor; readonly address: string };
}

export function Records({ topic, query }: { topic: string; query: Address['query'] }) {
  const [mode, setMode] = useState<Mode>({ isLive: false, round: 0 });
  const [isProducing, setProducing] = useState(false);
  const [written, setWritten] = useState<Place>();
  const address = JSON.stringify([topic, query]);
  const choice = choiceOf(topic, query);
  const round = mode.round + 1;
  const onWritten = (place: Place) => {
    setWritten(place);
    if (!mode.isLive && choice.from === 'newest') setMode({ isLive: false, round });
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
      <Chooser topic={topic} query={query} onChosen={(isLive) => setMode({ isLive, round })} />
      {written && (
        <p class="notice good" role="status">
          <a href={recordHref(written)} onClick={() => setMode({ isLive: false, round })}>
            {t.written(written.topic, written.partition, written.offset)}
          </a>
        </p>
      )}
      {mode.isLive ? (
        <Tail
          key={`${round}${address}`}
          selection={choice.selection}
          onBrowse={(before) => setMode({ isLive: false, round, left: { before, address } })}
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
