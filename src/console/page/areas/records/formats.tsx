import { useState } from 'preact/hooks';
import {
  type FormatChoice,
  isRecordFormat,
  MAX_PROTO_CHARS,
  RECORD_FORMATS,
} from '../../../../formats/common/record-formats.ts';
import { call } from '../../common/calls.ts';
import { useAction } from '../../common/hooks.ts';
import { bytes } from '../../ui/format.ts';
import { Field, FormDialog } from '../../ui/forms.tsx';
import { Trouble } from '../../ui/notices.tsx';
import { Text } from '../../ui/text.tsx';
import { formatsOf, storeFormats } from './choice.ts';
import { formatName, t } from './texts.ts';

type Part = 'key' | 'value';

/** Chooses the formats of a topic's keys and values. */
export function FormatChooser({ topic, onChange }: { topic: string; onChange(): void }) {
  const [editing, setEditing] = useState<Part>();
  const action = useAction();
  const formats = formatsOf(topic);
  const choose = async (part: Part, choice: FormatChoice | undefined) => {
    storeFormats(topic, { ...formats, [part]: choice });
    onChange();
  };
  const select = (part: Part, name: string) => {
    if (name === 'proto') setEditing(part);
    else void action.run(() => choose(part, isRecordFormat(name) ? { name } : undefined));
  };
  return (
    <>
      <div class="row formats">
        {(['key', 'value'] as const).map((part) => (
          <div key={part} class="row">
            <label class="row">
              <span class="faint">{t[`${part}Format`]}</span>
              <select
                value={editing === part ? 'proto' : (formats[part]?.name ?? '')}
                onChange={(event) => select(part, event.currentTarget.value)}
              >
                <option value="">{t.automatic}</option>
                {RECORD_FORMATS.map((name) => (
                  <option key={name} value={name}>
                    {formatName(name)}
                  </option>
                ))}
              </select>
            </label>
            {formats[part]?.name === 'proto' && (
              <button type="button" class="quiet" onClick={() => setEditing(part)}>
                <Text>{formats[part].message ?? t.protoFile}</Text>
              </button>
            )}
          </div>
        ))}
      </div>
      <Trouble failure={action.failure} />
      {editing && (
        <ProtoDialog
          given={formats[editing]}
          onChosen={async (choice) => {
            await call('records.checkFormats', { [editing]: choice });
            await choose(editing, choice);
          }}
          onClose={() => setEditing(undefined)}
        />
      )}
    </>
  );
}

interface ProtoProps {
  readonly given: FormatChoice | undefined;
  onChosen(choice: FormatChoice): Promise<void>;
  onClose(): void;
}

function ProtoDialog({ given, onChosen, onClose }: ProtoProps) {
  const [proto, setProto] = useState(given?.proto ?? '');
  const action = useAction();
  const read = async (file: File | undefined) => {
    if (file === undefined) return;
    if (file.size > MAX_PROTO_CHARS) throw new Error(t.protoTooLarge(bytes(MAX_PROTO_CHARS)));
    setProto(await file.text());
  };
  return (
    <FormDialog
      title={t.protoFile}
      verb={t.show}
      isDisabled={proto.trim() === ''}
      onSubmit={({ message }) => onChosen({ name: 'proto', proto, message: message?.trim() || undefined })}
      onClose={onClose}
    >
      <Field label={t.protoFile}>
        <input
          type="file"
          accept=".proto"
          onChange={({ currentTarget: { files } }) => action.run(() => read(files?.[0]))}
        />
      </Field>
      <Trouble failure={action.failure} />
      <Field label={t.protoText}>
        <textarea
          rows={10}
          spellcheck={false}
          value={proto}
          onInput={(event) => setProto(event.currentTarget.value)}
        />
      </Field>
      <Field label={t.protoMessage} hint={t.protoMessageHint}>
        <input name="message" spellcheck={false} defaultValue={given?.message ?? ''} />
      </Field>
    </FormDialog>
  );
}
