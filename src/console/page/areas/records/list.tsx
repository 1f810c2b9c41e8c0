import { useMemo, useState } from 'preact/hooks';
import type { ScanReport, ShownBytes, ShownRecord } from '../../../api/records.ts';
import { fromBase64, hexOf, utf8Of } from '../../ui/byte-forms.ts';
import { bytes, count, time, zone } from '../../ui/format.ts';
import { Text } from '../../ui/text.tsx';
import type { Place } from './choice.ts';
import { type Columns, fieldsOf, keyWidthOf, PARTS, type Part, partOf, titleOf } from './columns.ts';
import { Detail } from './detail.tsx';
import { formatName, t } from './texts.ts';

/** Number of Base64 digits in a preview, about enough to fill a wide row. */
const PREVIEW_DIGITS = 200;
const PREVIEW_HEX_BYTES = 40;

interface RowProps {
  readonly topic: string;
  onOpen?(): void;
  onWritten(place: Place): void;
}

/** The chosen fields of each part. A key or value without any is shown whole. */
type Layout = Readonly<Record<Part, readonly string[]>>;

const ABSENT_CHARS = 16;
const WHOLE_CHARS = 30;
/** The width of the columns that every list has, and of a character. */
const [FIXED_PX, CHAR_PX] = [570, 7.6];

interface ListProps extends RowProps {
  readonly records: readonly ShownRecord[];
  readonly columns: Columns;
  readonly empty: string;
}

export function RecordList({ records, columns: { chosen, fields }, empty, ...row }: ListProps) {
  const hasRecords = records.length > 0;
  // The widths are kept while a tail adds rows.
  const { layout, heads } = useMemo(() => {
    const of = (part: Part) => chosen.filter((id) => partOf(id) === part);
    const layout: Layout = { headers: of('headers'), key: of('key'), value: of('value') };
    const heads = PARTS.flatMap((part) => {
      if (layout[part].length > 0 || part === 'headers')
        return layout[part].map((id) => ({
          id,
          chars: fields.find((field) => field.id === id)?.chars ?? ABSENT_CHARS,
        }));
      return [{ id: part, chars: part === 'key' ? keyWidthOf(records) : WHOLE_CHARS }];
    });
    return { layout, heads };
  }, [chosen, hasRecords]);
  if (!hasRecords) return <p class="empty">{empty}</p>;
  const fieldsPx = CHAR_PX * heads.reduce((sum, { chars }) => sum + chars, 0);
  return (
    <div class="scrolls">
      <table class="records" aria-label={t.records} style={{ '--width': `${FIXED_PX + fieldsPx}px` }}>
        <thead>
          <tr>
            {(['offset', 'partition', 'time'] as const).map((name) => (
              <th key={name} scope="col" class={`of-${name}`}>
                {name === 'time' ? `${t.time} (${zone(Date.now())})` : t[name]}
              </th>
            ))}
            {heads.map(({ id, chars }, at) => (
              <th key={id} scope="col" style={at < heads.length - 1 ? { width: `${CHAR_PX * chars}px` } : {}}>
                {id === 'key' || id === 'value' ? t[id] : <Text>{titleOf(id)}</Text>}
              </th>
            ))}
            <th scope="col" class="of-format">
              {t.format}
            </th>
            <th scope="col" class="of-size">
              {t.size}
            </th>
          </tr>
        </thead>
        <tbody>
          {records.map((record) => (
            <Row
              key={`${record.partition}-${record.offset}`}
              record={record}
              layout={layout}
              span={heads.length + 5}
              {...row}
            />
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** A key or value that has none of the chosen fields is shown whole, across their columns. */
function Cells({ record, part, ids }: { record: ShownRecord; part: Part; ids: readonly string[] }) {
  const fields = fieldsOf(record);
  if (part === 'headers' || ids.some((id) => fields.has(id)))
    return (
      <>
        {ids.map((id) => (
          <td key={id} class={fields.get(id) === 'null' ? 'mono faint' : 'mono'}>
            <Text>{fields.get(id) ?? ''}</Text>
          </td>
        ))}
      </>
    );
  const shown = record[part];
  return (
    <td class="mono" colSpan={Math.max(1, ids.length)}>
      {part === 'key' && shown?.undecoded && <span class="badge warn">{t.notDecoded}</span>}
      {shown ? <Preview shown={shown} /> : part === 'value' && <span class="badge warn">{t.tombstone}</span>}
    </td>
  );
}

/** Omits the time zone if it is the one in the column's title. */
function listedTime(ms: number): string {
  return zone(ms) === zone(Date.now()) ? time(ms).replace(/ UTC.*/, '') : time(ms).replace(/\.\d+/, '');
}

function Format({ shown }: { shown: ShownBytes }) {
  const { decoded, undecoded, format = 'binary' } = shown;
  if (decoded) return <span class="badge decoded">{formatName(decoded.type)}</span>;
  return undecoded ? (
    <span class="badge warn">{t.notDecoded}</span>
  ) : (
    <span class="badge faint">{t[format]}</span>
  );
}

function Row({
  topic,
  record,
  layout,
  span,
  onOpen,
  onWritten,
}: RowProps & { record: ShownRecord; layout: Layout; span: number }) {
  const [isOpen, setOpen] = useState(false);
  const cells = useMemo(
    () => (
      <>
        <td class="of-partition">{record.partition}</td>
        <td class="of-time faint">{listedTime(record.timestamp)}</td>
        {PARTS.map((part) => (
          <Cells key={part} record={record} part={part} ids={layout[part]} />
        ))}
        <td class="of-format">{record.value && <Format shown={record.value} />}</td>
        <td class="of-size faint">{bytes(record.size)}</td>
      </>
    ),
    [record, layout],
  );
  const toggle = () => {
    if (!isOpen) onOpen?.();
    setOpen(!isOpen);
  };
  return (
    <>
      {/* The button's click events, including keyboard activation, bubble up to the row. */}
      <tr class="record" onClick={toggle}>
        <td class="of-offset">
          <button type="button" aria-expanded={isOpen}>
            {record.offset}
          </button>
        </td>
        {cells}
      </tr>
      {isOpen && (
        <tr class="opened">
          <td colSpan={span}>
            <Detail topic={topic} listed={record} onWritten={onWritten} />
          </td>
        </tr>
      )}
    </>
  );
}

function Preview({ shown }: { shown: ShownBytes }) {
  const { base64, size } = shown.decoded ?? shown;
  if (size === 0) return <i class="faint">{t.empty}</i>;
  const data = fromBase64(base64.slice(0, PREVIEW_DIGITS));
  const text = data[0] === 0 ? undefined : utf8Of(data, size > data.length);
  if (text !== undefined) return <Text>{size > data.length ? `${text}…` : text}</Text>;
  return (
    <span class="faint">
      {hexOf(data.subarray(0, PREVIEW_HEX_BYTES))}
      {size > PREVIEW_HEX_BYTES && '…'}
    </span>
  );
}

const MAX_NAMED = 50;

function named(partitions: readonly number[]): string {
  const more = partitions.length > MAX_NAMED ? ` … (${count(partitions.length)})` : '';
  return partitions.slice(0, MAX_NAMED).join(', ') + more;
}

/** Notes on what a scan skipped. */
export function Remarks({ report, isLive = false }: { report: ScanReport; isLive?: boolean }) {
  const { thrown, undecoded, rounded, leaderless } = report;
  return (
    <>
      {thrown && (
        <p class="notice warn">
          <span>
            {t.thrown(count(thrown.count))} <Text>{thrown.message}</Text>
          </span>
        </p>
      )}
      {undecoded > 0 && <p class="notice warn">{t.asBytes(count(undecoded))}</p>}
      {rounded > 0 && <p class="notice warn">{t.rounded(count(rounded))}</p>}
      {leaderless.length > 0 && (
        <p class="notice warn">{(isLive ? t.awaitsLeader : t.leaderless)(named(leaderless))}</p>
      )}
    </>
  );
}
