import { useState } from 'preact/hooks';
import type { Content, ShownBytes, ShownRecord } from '../../../api/records.ts';
import { call } from '../../common/calls.ts';
import { useRead } from '../../common/hooks.ts';
import { fromBase64, hexOf, utf8Of } from '../../ui/byte-forms.ts';
import { withCodes } from '../../ui/codes.ts';
import { Field, FormDialog, TextArea, TextInput } from '../../ui/forms.tsx';
import { Trouble } from '../../ui/notices.tsx';
import type { Place } from './choice.ts';
import { t } from './texts.ts';

type Form = NonNullable<Content>['form'] | 'none';

interface Draft {
  readonly form: Form;
  readonly text: string;
  readonly subject?: string;
  readonly message?: string | undefined;
}

const BLANK: Draft = { form: 'text', text: '' };

/** Uses hex for bytes that a text field would alter. */
function draftOf(shown: ShownBytes | null, changed = /[\0\r]/): Draft {
  if (shown === null) return { form: 'none', text: '' };
  if (shown.decoded) {
    const { base64, type, name } = shown.decoded;
    return {
      form: 'schema',
      text: utf8Of(fromBase64(base64)) ?? '',
      message: type === 'PROTOBUF' ? name : undefined,
    };
  }
  const data = fromBase64(shown.base64);
  const text = utf8Of(data);
  return text === undefined || changed.test(text)
    ? { form: 'hex', text: hexOf(data) }
    : { form: 'text', text };
}

function contentOf({ form, text, subject = '', message }: Draft): Content {
  if (form === 'none') return null;
  return form === 'schema' ? { form, text, subject, message: message || undefined } : { form, text };
}

export function TargetFields({ topic, partition }: { topic: string; partition: number | undefined }) {
  return (
    <div class="cards">
      <Field label={t.topic}>
        <input name="topic" required defaultValue={topic} />
      </Field>
      <Field label={t.partition}>
        <input
          name="partition"
          type="number"
          min={0}
          placeholder={t.byKey}
          defaultValue={`${partition ?? ''}`}
        />
      </Field>
    </div>
  );
}

export function targetOf({ topic = '', partition }: Readonly<Record<string, string | undefined>>) {
  return { topic, ...(partition ? { partition: Number(partition) } : {}) };
}

interface ProduceProps {
  readonly topic: string;
  /** A complete record to prefill the form with. */
  readonly like?: ShownRecord;
  onWritten(place: Place): void;
  onClose(): void;
}

export function ProduceDialog({ topic, like, onWritten, onClose }: ProduceProps) {
  const subjects = useRead('records.subjects', {});
  const [key, setKey] = useState<Draft>(() => ({ subject: `${topic}-key`, ...draftOf(like?.key ?? null) }));
  const [value, setValue] = useState<Draft>(() => ({
    subject: `${topic}-value`,
    ...(like ? draftOf(like.value) : BLANK),
  }));
  const [headers, setHeaders] = useState(() =>
    (like?.headers ?? []).map((header) => ({ key: header.key, value: draftOf(header.value, /[\0\r\n]/) })),
  );
  const send = async (values: Readonly<Record<string, string | undefined>>) => {
    const target = targetOf(values);
    const written = await call('records.produce', {
      ...target,
      key: contentOf(key),
      value: contentOf(value),
      headers: headers.map((header) => ({ key: header.key, value: contentOf(header.value) })),
    });
    onWritten({ topic: target.topic, ...written });
  };
  const hasRegistry = Boolean(
    subjects.data ?? subjects.failure ?? like?.key?.decoded ?? like?.value?.decoded,
  );
  const forms: Form[] = hasRegistry
    ? ['text', 'json', 'hex', 'schema', 'none']
    : ['text', 'json', 'hex', 'none'];
  return (
    <FormDialog title={like ? t.edit : t.produce} verb={t.send} onSubmit={send} onClose={onClose}>
      <TargetFields topic={topic} partition={like?.partition} />
      <DraftEditor name={t.key} none={t.noKey} rows={1} forms={forms} draft={key} onChange={setKey} />
      <DraftEditor
        name={t.value}
        none={t.tombstone}
        rows={8}
        hasFocus
        forms={forms}
        draft={value}
        onChange={setValue}
      />
      <datalist id="subjects">
        {subjects.data?.map((subject) => (
          <option key={subject} value={withCodes(subject)} />
        ))}
      </datalist>
      {(key.form === 'schema' || value.form === 'schema') && <Trouble failure={subjects.failure} />}
      {headers.map((header, at) => {
        const name = `${t.header} ${at + 1}`;
        const setDraft = (draft: Draft) => setHeaders(headers.with(at, { ...header, value: draft }));
        return (
          <div key={at} class="row header-draft">
            <TextInput
              aria-label={`${name}: ${t.name}`}
              placeholder={t.name}
              text={header.key}
              onText={(text) => setHeaders(headers.with(at, { ...header, key: text }))}
            />
            <TextInput
              aria-label={`${name}: ${t.value}`}
              placeholder={t.value}
              text={header.value.text}
              onText={(text) => setDraft(typed(header.value, text))}
            />
            <FormChooser
              name={name}
              none={t.noValue}
              forms={['text', 'hex', 'none']}
              draft={header.value}
              onChange={setDraft}
            />
            <button type="button" class="quiet" onClick={() => setHeaders(headers.toSpliced(at, 1))}>
              {t.remove}
            </button>
          </div>
        );
      })}
      <div>
        <button type="button" onClick={() => setHeaders([...headers, { key: '', value: BLANK }])}>
          {t.addHeader}
        </button>
      </div>
    </FormDialog>
  );
}

/** Typing switches a null field to text, so that the input is sent. */
function typed(draft: Draft, text: string): Draft {
  return { ...draft, text, form: draft.form === 'none' ? 'text' : draft.form };
}

interface DraftProps {
  readonly name: string;
  /** Explains what a null value means for this field. */
  readonly none: string;
  readonly forms: readonly Form[];
  readonly draft: Draft;
  onChange(draft: Draft): void;
}

function FormChooser({ name, none, forms, draft, onChange }: DraftProps) {
  const titles = { text: t.text, json: t.json, hex: t.hex, schema: t.bySchema, none };
  const choose = (form: Form) => onChange({ ...draft, form, text: form === 'none' ? '' : draft.text });
  return (
    <select
      aria-label={t.formOf(name)}
      value={draft.form}
      onChange={(event) => choose(event.currentTarget.value as Form)}
    >
      {forms.map((form) => (
        <option key={form} value={form}>
          {titles[form]}
        </option>
      ))}
    </select>
  );
}

function DraftEditor({
  rows,
  hasFocus = false,
  ...props
}: DraftProps & { rows: number; hasFocus?: boolean }) {
  const { name, none, draft, onChange } = props;
  return (
    <div class="field">
      <div class="row between">
        <span class="faint">{name}</span>
        <div class="row">
          {draft.form === 'schema' && (
            <>
              <TextInput
                aria-label={t.subjectOf(name)}
                list="subjects"
                required
                text={draft.subject ?? ''}
                onText={(subject) => onChange({ ...draft, subject })}
              />
              <TextInput
                aria-label={`${name}: ${t.message}`}
                placeholder={t.message}
                size={15}
                text={draft.message ?? ''}
                onText={(message) => onChange({ ...draft, message })}
              />
            </>
          )}
          <FormChooser {...props} />
        </div>
      </div>
      <TextArea
        aria-label={name}
        rows={rows}
        autofocus={hasFocus}
        placeholder={draft.form === 'none' ? none : ''}
        text={draft.text}
        onText={(text) => onChange(typed(draft, text))}
      />
    </div>
  );
}
