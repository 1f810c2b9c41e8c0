/** Lets the lab's file work in `<iframe sandbox="allow-scripts">`. It must run before the page's other modules. */

const SUBMIT_BUTTON = 'button[type=submit]';

function memoryStorage(): Pick<Storage, 'getItem' | 'setItem' | 'removeItem'> {
  const items = new Map<string, string>();
  return {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => void items.set(key, value),
    removeItem: (key) => void items.delete(key),
  };
}

/** Without `allow-forms`, the browser fires no `submit` event, although the page's forms send nothing. */
function submit(cause: Event, form: HTMLFormElement, submitter: HTMLElement | null): void {
  if (cause.defaultPrevented) return;
  cause.preventDefault();
  if (form.reportValidity())
    form.dispatchEvent(new SubmitEvent('submit', { bubbles: true, cancelable: true, submitter }));
}

function submitByClick(event: MouseEvent): void {
  const button =
    event.target instanceof Element ? event.target.closest<HTMLButtonElement>(SUBMIT_BUTTON) : null;
  if (button?.form) submit(event, button.form, button);
}

/** In a form that has a button, the browser turns Enter into a click. */
function submitByEnter(event: KeyboardEvent): void {
  const form = event.target instanceof HTMLInputElement ? event.target.form : null;
  if (event.key === 'Enter' && !event.isComposing && form?.querySelector(SUBMIT_BUTTON) === null)
    submit(event, form, null);
}

for (const name of ['localStorage', 'sessionStorage'] as const) {
  try {
    window[name].getItem('');
  } catch {
    // The browser denies storage, so settings last until the page is closed.
    Object.defineProperty(window, name, { value: memoryStorage() });
  }
}

// A page cannot read the flags of its sandbox.
if (window !== window.top) {
  addEventListener('click', submitByClick);
  addEventListener('keydown', submitByEnter);
}
