import { bytesOfHex } from '../../../../base/hex.ts';
import { fromBase64, hexOf, isJson, utf8Of } from '../../ui/byte-forms.ts';
import { TextArea } from '../../ui/forms.tsx';
import { t } from './texts.ts';

/** Znode data that is being edited. */
export interface Draft {
  readonly form: 'text' | 'hex';
  readonly typed: string;
}

/** A textarea converts `\r` to `\n` and hides other control characters. */
const NOT_TYPEABLE = /[^\P{Cc}\n\t]/u;

function asText(data: Uint8Array): string | undefined {
  const text = utf8Of(data);
  return text === undefined || NOT_TYPEABLE.test(text) ? undefined : text;
}

/** Uses text only if it converts back to the same bytes, and hex otherwise. */
export function draftOf(base64: string | null): Draft {
  const data = fromBase64(base64 ?? '');
  const text = asText(data);
  return text === undefined ? { form: 'hex', typed: hexOf(data) } : { form: 'text', typed: text };
}

function bytesOf({ form, typed }: Draft): Uint8Array | undefined {
  return form === 'text' ? new TextEncoder().encode(typed) : bytesOfHex(typed);
}

export function base64Of(draft: Draft): string {
  const data = bytesOf(draft);
  if (data === undefined) throw new Error(t.badHex);
  return btoa(Array.from(data, (byte) => String.fromCharCode(byte)).join(''));
}

export function DraftField({ draft, onChange }: { draft: Draft; onChange(draft: Draft): void }) {
  const { form, typed } = draft;
  const data = bytesOf(draft);
  const text = data && asText(data);
  const isBrokenJson = form === 'text' && /^\s*[[{]/.test(typed) && !isJson(typed);
  const hint =
    form === 'hex' ? (data ? text === undefined && t.onlyHex : t.badHex) : isBrokenJson && t.badJson;
  return (
    <div class="bytes">
      <div class="row">
        <strong>{t.data}</strong>
        <button
          type="button"
          class="quiet"
          aria-pressed={form === 'text'}
          disabled={form === 'hex' && text === undefined}
          onClick={() => text !== undefined && onChange({ form: 'text', typed: text })}
        >
          {t.text}
        </button>
        <button
          type="button"
          class="quiet"
          aria-pressed={form === 'hex'}
          onClick={() => data && onChange({ form: 'hex', typed: hexOf(data) })}
        >
          {t.hex}
        </button>
      </div>
      <TextArea aria-label={t.data} rows={8} text={typed} onText={(now) => onChange({ form, typed: now })} />
      <small class="warn">{hint}</small>
    </div>
  );
}
