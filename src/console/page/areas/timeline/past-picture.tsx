import { PAGE_ROWS } from '../../../api/lists.ts';
import { useRead } from '../../common/hooks.ts';
import { time } from '../../ui/format.ts';
import { ListPager, listAt } from '../../ui/lists.tsx';
import { Loaded } from '../../ui/notices.tsx';
import { Pager } from '../../ui/table.tsx';
import { change, type Place, wholeNumber } from '../events/place.ts';
import { Sentence } from '../events/rows.tsx';
import { t } from '../events/texts.ts';
import { PictureView } from '../picture/picture-view.tsx';

/** The cluster just after the event `at`. It replaces the live picture while the URL has `at`. */
export function PastPicture({ view, query, at }: Place & { at: string }) {
  const list = listAt(view, query);
  const input = {
    at,
    search: list.search,
    from: list.from,
    groupsFrom: wholeNumber(query.groupsFrom) ?? 0,
    withInternal: query.internal === 'yes',
  };
  const reading = useRead('timeline.picture', input, { keepsLast: true });
  return (
    <div class="past stack">
      <div class="row between past-title">
        <strong role="status">{reading.data && t.past(time(reading.data.event.timeMs))}</strong>
        <button type="button" class="primary" onClick={() => change({ view, query }, { at: undefined })}>
          {t.present}
        </button>
      </div>
      <Loaded reading={reading}>
        {({ event, picture, hasGaps }) => (
          <>
            <p>
              <Sentence event={event} />
            </p>
            <small class="faint">
              {t.pastHint} {hasGaps && <strong class="warn">{t.gaps}</strong>}
            </small>
            <PictureView
              picture={picture}
              partitionPager={<ListPager page={picture.partitions} list={list} />}
              groupPager={
                <Pager
                  from={picture.groups.from}
                  size={PAGE_ROWS}
                  total={picture.groups.total}
                  onMove={(groupsFrom) => list.set({ from: query.from, groupsFrom })}
                />
              }
            />
          </>
        )}
      </Loaded>
    </div>
  );
}
