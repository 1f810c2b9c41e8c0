import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useAbout, useAction } from '../common/hooks.ts';
import { texts } from '../common/language.ts';
import { fromCodes, withCodes } from './codes.ts';
import { Trouble } from './notices.tsx';

const t = texts({ cancel: ['Cancel', '取消'] });

export function Field({
  label,
  hint,
  children,
}: {
  label: string;
  hint?: string;
  children: ComponentChildren;
}) {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is among the children
    <label class="field">
      <span>{label}</span>
      {children}
      {hint && <small>{hint}</small>}
    </label>
  );
}

interface Stored {
  readonly 'aria-label': string;
  readonly placeholder?: string;
  readonly text: string;
  onText(text: string): void;
}

/** Keeps the text exactly as it is typed, because re-escaping it would move the caret. */
function useCodes(text: string, onText: Stored['onText'], lines: boolean) {
  const last = useRef<{ typed: string; text: string }>(undefined);
  return {
    value: last.current?.text === text ? last.current.typed : withCodes(text, lines),
    onInput({ currentTarget: { value } }: { currentTarget: { value: string } }) {
      last.current = { typed: value, text: fromCodes(value) };
      onText(last.current.text);
    },
  };
}

/** An input for stored user data. It shows hidden characters as codes and converts them back. */
export function TextInput({
  text,
  onText,
  ...rest
}: Stored & { list?: string; required?: boolean; size?: number }) {
  return <input type="text" {...rest} {...useCodes(text, onText, false)} />;
}

/** A multi-line {@link TextInput}. */
export function TextArea({ text, onText, ...rest }: Stored & { rows: number; autofocus?: boolean }) {
  return <textarea spellcheck={false} {...rest} {...useCodes(text, onText, true)} />;
}

export interface FormProps<Seen = never> {
  readonly title: ComponentChildren;
  /** The label of the submit button. */
  readonly verb: string;
  /** The action cannot be undone. */
  readonly isDangerous?: boolean;
  /** The form cannot be submitted yet. */
  readonly isDisabled?: boolean;
  /** The version of what the form replaces or deletes. Only its value when the dialog opens counts. */
  readonly seen?: Seen;
  /**
   * Receives the form values by control name, and `seen` unless the user has overridden a conflict. The dialog closes
   * unless this rejects.
   */
  onSubmit(values: Readonly<Record<string, string | undefined>>, seen: Seen | undefined): Promise<unknown>;
  readonly children?: ComponentChildren;
}

export function FormDialog<Seen>(props: FormProps<Seen> & { onClose(): void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const form = useRef<HTMLFormElement>(null);
  const [seenAtOpen] = useState(props.seen);
  const action = useAction();
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const submit = async (seen: Seen | undefined) => {
    if (!form.current?.reportValidity()) return;
    const values = Object.fromEntries(
      [...new FormData(form.current)].map(([name, value]) => [name, `${value}`]),
    );
    if (await action.run(() => props.onSubmit(values, seen))) dialog.current?.close();
  };
  return (
    <dialog ref={dialog} onClose={props.onClose}>
      <form
        ref={form}
        onSubmit={(event) => {
          event.preventDefault();
          void submit(seenAtOpen);
        }}
      >
        <h2>{props.title}</h2>
        {props.children}
        <Trouble failure={action.failure} onOverride={() => submit(undefined)} />
        <div class="row end">
          <button type="button" onClick={() => dialog.current?.close()}>
            {t.cancel}
          </button>
          <button
            type="submit"
            class={props.isDangerous ? 'danger' : 'primary'}
            disabled={action.isBusy || props.isDisabled}
          >
            {props.verb}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/** A button that opens a dialog to make a change. Hidden in a read-only console. */
export function ChangeButton<Seen>({
  label,
  isPrimary,
  ...form
}: FormProps<Seen> & { label: string; isPrimary?: boolean }) {
  const [isOpen, setOpen] = useState(false);
  if (useAbout().isReadOnly) return null;
  return (
    <>
      <button
        type="button"
        class={isPrimary ? 'primary' : form.isDangerous ? 'destructive' : undefined}
        onClick={() => setOpen(true)}
      >
        {label}
      </button>
      {isOpen && <FormDialog {...form} onClose={() => setOpen(false)} />}
    </>
  );
}
