import { useState } from 'preact/hooks';
import { QUOTA_ENTITIES, QUOTA_ORDERS, type QuotaRow } from '../../../api/access.ts';
import { versionOf } from '../../../api/seen.ts';
import { call } from '../../common/calls.ts';
import { useRead } from '../../common/hooks.ts';
import { language } from '../../common/language.ts';
import { bytes, NONE } from '../../ui/format.ts';
import { ChangeButton, Field } from '../../ui/forms.tsx';
import { Facts } from '../../ui/layout.tsx';
import type { List } from '../../ui/lists.tsx';
import { Text } from '../../ui/text.tsx';
import { Choice, REFRESH, Served } from './parts.tsx';
import { t } from './texts.ts';

const OF_CLIENTS = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
];
const OF_ADDRESSES = ['connection_creation_rate'];
const SCOPES = ['user', 'client-id', 'both', 'ip'] as const;

function nameOf(name: string | null | undefined) {
  if (name === undefined) return NONE;
  return name === null ? (
    <span class="badge faint">{t.byDefault}</span>
  ) : (
    <span class="long">
      <Text>{name}</Text>
    </span>
  );
}

function amountOf({ key, value }: QuotaRow): string {
  const exact = value.toLocaleString(language(), { maximumFractionDigits: 6 });
  return key.endsWith('_byte_rate')
    ? `${exact} (${bytes(value)}/s)`
    : `${exact}${key.endsWith('_percentage') ? ' %' : '/s'}`;
}

function Quota({ row }: { row: QuotaRow }) {
  const parts = QUOTA_ENTITIES.filter((part) => row.entity[part] !== undefined);
  return (
    <Facts
      facts={[...parts.map((part) => [t[part], nameOf(row.entity[part])] as const), [row.key, amountOf(row)]]}
    />
  );
}

function Value({ now }: { now?: number }) {
  return (
    <Field label={t.value}>
      <input name="value" type="number" step="any" min={0} required defaultValue={now} />
    </Field>
  );
}

export function Quotas({ list }: { list: List }) {
  const [order, sorting] = list.order(QUOTA_ORDERS);
  const reading = useRead('quotas', { search: list.search, from: list.from, ...order }, REFRESH);
  const set = ({ entity, key }: Omit<QuotaRow, 'value'>, value: number | null, seen: string | undefined) =>
    call('setQuota', { entity, key, seen, value }).then(reading.reload);
  const buttons = (row: QuotaRow) => (
    <div class="row end actions">
      <ChangeButton
        label={t.edit}
        title={t.setQuota}
        verb={t.save}
        seen={versionOf(row.value)}
        onSubmit={({ value }, seen) => set(row, Number(value), seen)}
      >
        <Quota row={row} />
        <Value now={row.value} />
      </ChangeButton>
      <ChangeButton
        isDangerous
        label={t.remove}
        title={t.removeQuota}
        verb={t.remove}
        seen={versionOf(row.value)}
        onSubmit={(_, seen) => set(row, null, seen)}
      >
        <Quota row={row} />
      </ChangeButton>
    </div>
  );
  return (
    <Served
      label={t.quotas}
      list={list}
      reading={reading}
      sorting={sorting}
      empty={t.noQuotas}
      columns={[
        ...QUOTA_ENTITIES.map((part) => ({
          title: t[part],
          sort: part,
          cell: (row: QuotaRow) => nameOf(row.entity[part]),
        })),
        { title: t.quota, sort: 'key', cell: (row) => <code>{row.key}</code> },
        { title: t.value, sort: 'value', isNumber: true, cell: amountOf },
        { title: '', cell: buttons },
      ]}
    >
      <ChangeButton
        isPrimary
        label={t.setQuota}
        title={t.setQuota}
        verb={t.save}
        seen=""
        onSubmit={({ key = '', value, ...names }, seen) => {
          const entity = Object.fromEntries(
            Object.entries(names).map(([part, name]) => [part, name || null]),
          );
          return set({ entity, key }, Number(value), seen);
        }}
      >
        <QuotaFields />
      </ChangeButton>
    </Served>
  );
}

function QuotaFields() {
  const [scope, setScope] = useState<(typeof SCOPES)[number]>('user');
  return (
    <>
      <Field label={t.appliesTo}>
        <select onInput={(event) => setScope(event.currentTarget.value as typeof scope)}>
          {SCOPES.map((one) => (
            <option key={one} value={one}>
              {t[one]}
            </option>
          ))}
        </select>
      </Field>
      {(scope === 'both' ? (['user', 'client-id'] as const) : [scope]).map((part) => (
        <Field key={part} label={t[part]} hint={t.defaultHint}>
          <input name={part} autocomplete="off" />
        </Field>
      ))}
      <Choice label={t.quota} name="key" words={scope === 'ip' ? OF_ADDRESSES : OF_CLIENTS} />
      <Value />
    </>
  );
}
