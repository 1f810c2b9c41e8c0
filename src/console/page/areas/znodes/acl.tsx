import { useState } from 'preact/hooks';
import type { ZnodeAclEntry, ZnodeStat } from '../../../api/znodes.ts';
import { call } from '../../common/calls.ts';
import { useAbout } from '../../common/hooks.ts';
import { NONE } from '../../ui/format.ts';
import { FormDialog } from '../../ui/forms.tsx';
import { Table } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';
import type { NodeProps } from './node-props.ts';
import { OwnerWarning } from './owners.tsx';
import { t } from './texts.ts';

/** In the order of the permission bits. */
const PERMS = ['mayRead', 'mayWrite', 'mayCreate', 'mayDelete', 'mayAdmin'] as const;
const SCHEMES = ['world', 'digest', 'sasl', 'x509', 'ip', 'auth'];

function whoOf({ scheme, id }: ZnodeAclEntry): string {
  return `${scheme}:${scheme === 'digest' ? id.replace(/:x$/, ':•••') : id}`;
}

function AclTable({ acl }: { acl: readonly ZnodeAclEntry[] }) {
  const allowed = ({ perms }: ZnodeAclEntry) =>
    PERMS.filter((_, bit) => perms & (1 << bit)).map((name) => t[name]);
  return (
    <Table
      label="ACL"
      rows={acl}
      keyOf={(entry) => acl.indexOf(entry)}
      empty={NONE}
      columns={[
        { title: t.who, cell: (entry) => <Text>{whoOf(entry)}</Text> },
        { title: t.may, cell: (entry) => allowed(entry).join(', ') || NONE },
      ]}
    />
  );
}

export function Acl(props: NodeProps) {
  const { acl, stat } = props.node;
  const [isEditing, setEditing] = useState(false);
  const { isReadOnly } = useAbout();
  if (acl === null || stat === null) return null;
  return (
    <>
      <div class="row between">
        <h2>ACL</h2>
        {isReadOnly || (
          <button type="button" onClick={() => setEditing(true)}>
            {t.editAcl}
          </button>
        )}
      </div>
      <AclTable acl={acl} />
      {isEditing && <EditAcl {...props} acl={acl} stat={stat} onClose={() => setEditing(false)} />}
    </>
  );
}

interface Row extends ZnodeAclEntry {
  readonly key: number;
  /** The entry's index in the existing ACL. Only the server knows its hash. */
  readonly kept?: number;
  readonly password?: string;
}

function EditAcl(props: NodeProps & { acl: readonly ZnodeAclEntry[]; stat: ZnodeStat; onClose(): void }) {
  const { path, node, acl, stat, reload, onClose } = props;
  const current = () => acl.map((entry, at): Row => ({ key: at, kept: at, ...entry }));
  const [base, setBase] = useState(stat);
  const [rows, setRows] = useState(current);
  const save = async () => {
    if (rows.length === 0) throw new Error(t.emptyAcl);
    const entries = rows.map(({ kept, perms, scheme, id, password }) =>
      kept === undefined ? { perms, scheme, id, password } : { perms, kept },
    );
    await call('setZnodeAcl', { path, czxid: base.czxid, version: base.aversion, acl: entries }).finally(
      reload,
    );
  };
  const add = () =>
    setRows([...rows, { key: (rows.at(-1)?.key ?? 0) + 1, scheme: 'digest', id: '', perms: 1 }]);
  const startOver = () => {
    setBase(stat);
    setRows(
      [...current(), ...rows.filter(({ kept }) => kept === undefined)].map((row, key) => ({ ...row, key })),
    );
  };
  return (
    <FormDialog title={<Text>{`ACL: ${path}`}</Text>} verb={t.save} onSubmit={save} onClose={onClose}>
      <OwnerWarning owner={node.owner} />
      {rows.map((row) => (
        <RowFields
          key={row.key}
          row={row}
          onChange={(...changed) => setRows(rows.flatMap((each) => (each === row ? changed : each)))}
        />
      ))}
      <div class="row">
        <button type="button" onClick={add}>
          {t.addEntry}
        </button>
      </div>
      {!rows.some(({ scheme, perms }) => (scheme === 'world' || scheme === 'auth') && perms & 16) && (
        <p class="notice warn">{t.lockOut}</p>
      )}
      {(stat.aversion !== base.aversion || stat.czxid !== base.czxid) && (
        <>
          <p class="notice warn" role="alert">
            {t.aclConflict}
            <button type="button" onClick={startOver}>
              {t.startOver}
            </button>
          </p>
          <AclTable acl={acl} />
        </>
      )}
    </FormDialog>
  );
}

/** Calling `onChange` with no rows removes the row. */
function RowFields({ row, onChange }: { row: Row; onChange(...rows: Row[]): void }) {
  const { scheme, id, perms } = row;
  const choose = (chosen: string) =>
    onChange({ ...row, scheme: chosen, id: chosen === 'world' ? 'anyone' : '' });
  return (
    <fieldset class="card stack zentry" aria-label={whoOf(row)}>
      <div class="row">
        {row.kept === undefined ? (
          <>
            <select
              aria-label={t.scheme}
              value={scheme}
              onChange={(event) => choose(event.currentTarget.value)}
            >
              {SCHEMES.map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
            <input
              aria-label={t.id}
              placeholder={t.id}
              value={id}
              required
              disabled={scheme === 'world' || scheme === 'auth'}
              onInput={(event) => onChange({ ...row, id: event.currentTarget.value })}
            />
            {scheme === 'digest' && (
              <input
                type="password"
                autocomplete="new-password"
                aria-label={t.password}
                placeholder={t.password}
                value={row.password ?? ''}
                onInput={(event) => onChange({ ...row, password: event.currentTarget.value })}
              />
            )}
          </>
        ) : (
          <strong>
            <Text>{whoOf(row)}</Text>
          </strong>
        )}
        <button type="button" class="quiet" onClick={() => onChange()}>
          {t.remove}
        </button>
      </div>
      <div class="row">
        {PERMS.map((name, bit) => (
          <label key={name}>
            <input
              type="checkbox"
              checked={(perms & (1 << bit)) !== 0}
              onChange={() => onChange({ ...row, perms: perms ^ (1 << bit) })}
            />{' '}
            {t[name]}
          </label>
        ))}
      </div>
    </fieldset>
  );
}
