import { useState } from 'preact/hooks';
import {
  type Change,
  type PlannedChange,
  REBALANCE_KINDS,
  type RebalanceKind,
  type RebalancePreview,
} from '../../../api/rebalance.ts';
import { call } from '../../common/calls.ts';
import { useAbout, useAction, useRead } from '../../common/hooks.ts';
import { texts } from '../../common/language.ts';
import { bytes, count } from '../../ui/format.ts';
import { Field, FormDialog } from '../../ui/forms.tsx';
import { Facts } from '../../ui/layout.tsx';
import { Loaded, Trouble } from '../../ui/notices.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';

const t = texts({
  partitions: ['Rebalance partitions', '重新平衡分区'],
  leaders: ['Elect preferred leaders', '选举首选 Leader'],
  partitionsHint: [
    'Spreads replicas and leaders evenly over the brokers and racks. Partitions stay available.',
    '将副本和 Leader 均匀分布到各 Broker 和机架。分区保持可用。',
  ],
  leadersHint: [
    'Makes the first replica of each partition its leader again. No data is copied.',
    '让每个分区的第一个副本重新成为 Leader。不复制数据。',
  ],
  topic: ['Topic', '主题'],
  topicHint: ['Leave it empty for all topics.', '留空表示所有主题。'],
  preview: ['Preview', '预览'],
  throttle: ['Throttle per broker, in MiB/s', '每个 Broker 的限速（MiB/s）'],
  throttleHint: ['Leave it empty to copy at full speed.', '留空表示不限速。'],
  start: ['Start', '开始'],
  moves: ['Partitions to change', '要变更的分区'],
  elections: ['Leaders to elect', '要选举的 Leader'],
  toCopy: ['To copy', '要复制的数据'],
  nothing: ['There is nothing to change.', '没有需要变更的内容。'],
  skipped: [
    (n: string) => `Partitions skipped because the preferred leader is out of sync or unreachable: ${n}`,
    (n: string) => `因首选 Leader 未同步或无法连接而跳过的分区：${n}`,
  ],
  broker: ['Broker', 'Broker'],
  brokers: ['Brokers after the change', '变更后的 Broker'],
  changes: ['Planned changes', '计划的变更'],
  partition: ['Partition', '分区'],
  replicas: ['Replicas', '副本'],
  leader: ['Leader', 'Leader'],
  leads: ['Leads', 'Leader 数'],
  firstOnly: [(n: number) => `The first ${n} are shown.`, (n: number) => `仅显示前 ${n} 个。`],
  running: ['running', '进行中'],
  done: ['done', '已完成'],
  stopped: ['stopped', '已停止'],
  failed: ['failed', '失败'],
  completed: [(n: string, all: string) => `${n} of ${all}`, (n: string, all: string) => `${n} / ${all}`],
  remaining: [
    (size: string) => `${size} left in the current moves`,
    (size: string) => `当前迁移还剩 ${size}`,
  ],
  waiting: [
    (ids: string) => `Waiting for offline brokers: ${ids}`,
    (ids: string) => `正在等待离线的 Broker：${ids}`,
  ],
  stop: ['Stop', '停止'],
  dismiss: ['Dismiss', '关闭'],
});

const TONES = { running: 'warn', done: 'good', stopped: 'faint', failed: 'bad' } as const;

export function RebalanceButtons() {
  const [kind, setKind] = useState<RebalanceKind>();
  if (useAbout().isReadOnly) return null;
  return (
    <>
      {REBALANCE_KINDS.map((each) => (
        <button key={each} type="button" onClick={() => setKind(each)}>
          {t[each]}
        </button>
      ))}
      {kind !== undefined && <RebalanceDialog kind={kind} onClose={() => setKind(undefined)} />}
    </>
  );
}

function RebalanceDialog({ kind, onClose }: { kind: RebalanceKind; onClose(): void }) {
  const [typed, setTyped] = useState('');
  const [topic, setTopic] = useState('');
  const reading = useRead('previewRebalance', { kind, topic: topic || undefined });
  const preview = typed === topic && reading.failure === undefined ? reading.data : undefined;
  const start = async ({ throttle }: Readonly<Record<string, string | undefined>>) => {
    const throttleBytesPerSecond = throttle ? Math.round(Number(throttle) * 2 ** 20) : undefined;
    await call('startRebalance', { id: preview?.id ?? '', throttleBytesPerSecond });
  };
  return (
    <FormDialog
      title={t[kind]}
      verb={t.start}
      isDisabled={!preview?.changed}
      onSubmit={start}
      onClose={onClose}
    >
      <p>{t[`${kind}Hint`]}</p>
      <div class="row">
        <Field label={t.topic} hint={t.topicHint}>
          <input value={typed} onInput={(event) => setTyped(event.currentTarget.value.trim())} />
        </Field>
        <button type="button" onClick={() => (typed === topic ? reading.reload() : setTopic(typed))}>
          {t.preview}
        </button>
      </div>
      {typed === topic && (
        <Loaded reading={{ ...reading, data: preview }}>
          {(data) => <Preview kind={kind} preview={data} />}
        </Loaded>
      )}
      {kind === 'partitions' && (
        <Field label={t.throttle} hint={t.throttleHint}>
          <input name="throttle" type="number" min="0.001" step="any" />
        </Field>
      )}
    </FormDialog>
  );
}

function arrow({ before, after }: Change<number | readonly number[]>): string {
  const [from, to] = [before, after].map((value) =>
    [value]
      .flat()
      .map((each) => (each < 0 ? '–' : each))
      .join(', '),
  );
  return from === to ? `${from}` : `${from} → ${to}`;
}

function Preview({ kind, preview }: { kind: RebalanceKind; preview: RebalancePreview }) {
  const { changes, changed, skipped } = preview;
  const note = skipped > 0 && <p class="notice warn">{t.skipped(count(skipped))}</p>;
  if (changed === 0) return note || <p class="notice good">{t.nothing}</p>;
  const columns: Column<PlannedChange>[] = [
    { title: t.partition, cell: ({ topic, partition }) => <Text>{`${topic}-${partition}`}</Text> },
    { title: t.replicas, isOneLine: true, cell: ({ replicas }) => arrow(replicas) },
    { title: t.leader, isOneLine: true, cell: ({ leader }) => arrow(leader) },
  ];
  const copies = [
    [t.moves, count(preview.moves)],
    [t.toCopy, bytes(preview.bytes)],
  ] as const;
  return (
    <>
      <Facts facts={[...(kind === 'partitions' ? copies : []), [t.elections, count(preview.elections)]]} />
      {note}
      <Table
        label={t.brokers}
        rows={preview.brokers}
        keyOf={({ id }) => id}
        empty=""
        columns={[
          { title: t.broker, cell: ({ id }) => id },
          { title: t.replicas, isOneLine: true, cell: ({ replicas }) => arrow(replicas) },
          { title: t.leads, isOneLine: true, cell: ({ leaders }) => arrow(leaders) },
        ]}
      />
      <details open={changed <= 6}>
        <summary>{t.changes}</summary>
        <Table
          label={t.changes}
          columns={columns}
          rows={changes}
          keyOf={(row) => `${row.topic}-${row.partition}`}
          empty=""
        />
        {changed > changes.length && <p class="faint">{t.firstOnly(changes.length)}</p>}
      </details>
    </>
  );
}

export function RebalanceStatus() {
  const { data: progress, reload } = useRead('rebalanceProgress', {}, { everyMs: 1000 });
  const [dismissed, setDismissed] = useState(sessionStorage.getItem('dismissedRebalance'));
  const action = useAction();
  if (!progress || progress.id === dismissed) return null;
  const { id, kind, state, completed, total, remainingBytes, waitingFor, warnings, failure } = progress;
  const isRunning = state === 'running';
  const dismiss = () => {
    sessionStorage.setItem('dismissedRebalance', id);
    setDismissed(id);
  };
  const stop = () => action.run(() => call('stopRebalance', {})).then(reload);
  return (
    <div class="card stack">
      <div class="row between">
        <div class="row" role="status">
          <strong>{t[kind]}</strong>
          <span class={`badge ${TONES[state]}`}>{t[state]}</span>
          {total > 0 && <progress aria-label={t[kind]} value={completed} max={total} />}
          {total > 0 && t.completed(count(completed), count(total))}
          {isRunning && remainingBytes > 0 && <span class="faint">{t.remaining(bytes(remainingBytes))}</span>}
        </div>
        <button type="button" disabled={action.isBusy} onClick={isRunning ? stop : dismiss}>
          {isRunning ? t.stop : t.dismiss}
        </button>
      </div>
      {isRunning && waitingFor.length > 0 && <p class="notice warn">{t.waiting(waitingFor.join(', '))}</p>}
      {warnings.map((text) => (
        <p key={text} class="notice warn">
          <Text>{text}</Text>
        </p>
      ))}
      <Trouble failure={action.failure ?? failure ?? undefined} />
    </div>
  );
}
