import { useMemo, useState } from 'preact/hooks';
import type { ScanReport, ShownBytes, ShownRecord } from '../../../api/records.ts';
import { fromBase64, hexOf, utf8Of } from '../../ui/byte-forms.ts';
import { bytes, count, time } from '../../ui/format.ts';
import { Text } from '../../ui/text.tsx';
import type { Place } from './choice.ts';
import { Detail } from './detail.tsx';
import { t } from './texts.ts';

/** Number of Base64 digits in a preview, about enough to fill a wide row. */
const PREVIEW_DIGITS = 200;
const PREVIEW_HEX_BYTES = 40;

interface RowProps {
  readonly topic: string;
  onOpen?(): void;
  onWritten(place: Place): void;
}

export function RecordList({
  records,
  empty,
  ...row
}: RowProps & { records: readonly ShownRecord[]; empty: string }) {
  if (records.length === 0) return <p class="empty">{empty}</p>;
  return (
    <div class="scrolls">
      <table class="records" aria-label={t.records}>
        <thead>
          <tr>
            {(['offset', 'partition', 'time', 'key', 'value', 'size'] as const).map((name) => (
              <th key={name} scope="col" class={`of-${name}`}>
                {t[name]}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {records.map((record) => (
            <Row key={`${record.partition}-${record.offset}`} record={record} {...row} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Row({ topic, record, onOpen, onWritten }: RowProps & { record: ShownRecord }) {
  const [isOpen, setOpen] = useState(false);
  const cells = useMemo(
    () => (
      <>
        <td class="of-partition">{record.partition}</td>
        <td class="of-time faint">{time(record.timestamp)}</td>
        <td class="of-key mono">{record.key && <Preview shown={record.key} />}</td>
        <td class="of-value mono">
          {record.value ? <Preview shown={record.value} /> : <span class="badge warn">{t.tombstone}</span>}
        </td>
        <td class="of-size faint">{bytes(record.size)}</td>
      </>
    ),
    [record],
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
          <td colSpan={6}>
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
  const { thrown, undecoded, leaderless } = report;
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
      {leaderless.length > 0 && (
        <p class="notice warn">{(isLive ? t.awaitsLeader : t.leaderless)(named(leaderless))}</p>
      )}
    </>
  );
}
