import type { RefObject } from 'preact';
import { getOrPut } from '../../../../../base/collections.ts';
import { Text } from '../../../ui/text.tsx';
import { useIsPaused } from '../common/frame.ts';
import { History } from './history.ts';
import { t } from './texts.ts';

const MAX_ROWS = 4;

/** By the running command, or null for the shell. All tabs share them. */
const histories = new Map<string | null, History>();

interface Props {
  readonly field: RefObject<HTMLTextAreaElement | null>;
  readonly prompt: string;
  readonly command: string | null;
  readonly text: string;
  onText(text: string): void;
  onEnter(text: string): void;
  onKey(key: 'Ctrl-C' | 'Ctrl-D'): void;
}

/** The prompt and the line being typed. It is a text area, so that pasted text keeps its line breaks. */
export function CommandLine({ field, prompt, command, text, onText, onEnter, onKey }: Props) {
  const history = getOrPut(histories, command, () => new History());
  const status = useIsPaused() ? t.paused : t.running;
  const onKeyDown = (event: KeyboardEvent & { currentTarget: HTMLTextAreaElement }) => {
    // An input method, as for Chinese, uses Enter and the arrows itself.
    if (event.isComposing || event.shiftKey || event.altKey || event.metaKey) return;
    const { value, selectionStart, selectionEnd } = event.currentTarget;
    const key = event.ctrlKey ? `Ctrl-${event.key.toUpperCase()}` : event.key;
    if (key === 'Enter') {
      history.add(value);
      onEnter(value);
    } else if (key === 'ArrowUp' && !value.slice(0, selectionStart).includes('\n'))
      onText(history.move(1, value));
    else if (key === 'ArrowDown' && !value.slice(selectionEnd).includes('\n'))
      onText(history.move(-1, value));
    // With a selection, Ctrl-C copies it.
    else if (key === 'Ctrl-C' && selectionStart === selectionEnd) onKey(key);
    else if (key === 'Ctrl-D' && value === '') onKey(key);
    else return;
    event.preventDefault();
  };
  return (
    <div class="terminal-command mono">
      <Text lines>{prompt}</Text>
      <textarea
        ref={field}
        aria-label={t.input}
        placeholder={prompt === '' ? status : ''}
        rows={Math.min(MAX_ROWS, text.split('\n').length)}
        autocapitalize="off"
        autocomplete="off"
        spellcheck={false}
        value={text}
        onInput={(event) => onText(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
    </div>
  );
}
