import { useMemo, useState } from 'preact/hooks';
import { useAction } from '../common/hooks.ts';
import { texts } from '../common/language.ts';
import { fromBase64, hexDump, hexOf, indentedJson, isJson, utf8Of } from './byte-forms.ts';
import { bytes } from './format.ts';
import { JsonView } from './json-view.tsx';
import { Scrollable } from './layout.tsx';
import { Trouble } from './notices.tsx';
import { Text } from './text.tsx';

const t = texts({
  text: ['Text', '文本'],
  json: ['JSON', 'JSON'],
  hex: ['Hex', '十六进制'],
  copy: ['Copy', '复制'],
  copied: ['Copied', '已复制'],
  showAll: ['Show all', '显示全部'],
  cut: ['Only the first part is shown.', '这里只显示了开头部分。'],
  empty: ['empty', '空'],
});

/** Longer content is slow to lay out, so it is shown only on request. */
const FIRST_CHARS = 20_000;
const FIRST_HEX_BYTES = 4096;

type Form = 'text' | 'json' | 'hex';

interface BytesProps {
  readonly label: string;
  readonly base64: string;
  /** The full size, if `base64` is truncated. */
  readonly size?: number;
  /** Shown instead of `size`, if the content was decoded from other bytes. */
  readonly storedSize?: number;
  /** Loads the full content into `base64`. */
  onWhole?(): Promise<unknown>;
}

/** Shows user data as JSON, text or hex. The best fitting form is the default. */
export function BytesView({ label, base64, size, storedSize, onWhole }: BytesProps) {
  const [chosen, setChosen] = useState<Form>();
  const [isAll, setAll] = useState(false);
  const [copied, setCopied] = useState<string>();
  const action = useAction();
  const { data, isCut, text, forms } = useMemo(() => examined(base64, size), [base64, size]);
  const form = chosen !== undefined && forms.includes(chosen) ? chosen : forms[0];
  const written = useMemo(() => {
    if (form === 'hex') return hexDump(isAll ? data : data.subarray(0, FIRST_HEX_BYTES));
    return text;
  }, [data, form, isAll]);
  const isLong =
    form === 'hex' ? data.length > FIRST_HEX_BYTES : form === 'text' && text.length > FIRST_CHARS;
  const shown = isAll || form === 'hex' ? written : written.slice(0, FIRST_CHARS);
  const copy = async () => {
    await navigator.clipboard.writeText(
      form === 'hex' ? hexOf(data) : form === 'json' ? indentedJson(text) : text,
    );
    setCopied(form + base64);
  };
  const showAll = async () => {
    if (isCut) await onWhole?.();
    setAll(true);
  };
  return (
    <section class="bytes" aria-label={label}>
      <div class="row">
        <strong>{label}</strong>
        <span class="faint">{bytes(storedSize ?? size ?? data.length)}</span>
        {forms.map((one) => (
          <button
            key={one}
            type="button"
            class="quiet"
            aria-pressed={one === form}
            onClick={() => setChosen(one)}
          >
            {t[one]}
          </button>
        ))}
        {/* The clipboard API is unavailable over plain HTTP from a remote host. */}
        {isSecureContext && !isCut && (
          <button type="button" class="quiet" onClick={() => action.run(copy)}>
            {copied === form + base64 ? t.copied : t.copy}
          </button>
        )}
      </div>
      <Scrollable as="pre" class={form}>
        {data.length === 0 ? (
          <i class="faint">{t.empty}</i>
        ) : form === 'json' ? (
          <JsonView json={text} />
        ) : (
          <Text lines>{shown}</Text>
        )}
      </Scrollable>
      {(isCut || (isLong && !isAll)) && (
        <div class="row">
          <span class="faint">{t.cut}</span>
          {(onWhole !== undefined || (isLong && !isAll)) && (
            <button type="button" disabled={action.isBusy} onClick={() => action.run(showAll)}>
              {t.showAll}
            </button>
          )}
        </div>
      )}
      <Trouble failure={action.failure} />
    </section>
  );
}

/** Decodes the data and lists the applicable forms, best first. */
function examined(base64: string, size = 0) {
  const data = fromBase64(base64);
  const isCut = size > data.length;
  const text = utf8Of(data, isCut);
  let forms: Form[] = text === undefined || text.includes('\0') ? ['hex', 'text'] : ['text', 'hex'];
  if (text !== undefined && isJson(text)) forms = ['json', ...forms];
  return { data, isCut, forms, text: text ?? new TextDecoder().decode(data) };
}
