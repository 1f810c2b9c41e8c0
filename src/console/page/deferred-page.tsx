import { useLayoutEffect, useState } from 'preact/hooks';
import { errorMessage } from '../../base/error-message.ts';
import { texts } from './common/language.ts';
import type { View } from './common/view.ts';
import { Loaded } from './ui/notices.tsx';

const t = texts({
  failed: [
    'This page could not be loaded. Is the console still running?',
    '无法加载此页面。控制台还在运行吗？',
  ],
});

type Pages = typeof import('./other-pages.ts');

interface Outcome {
  readonly data?: Pages;
  readonly error?: string;
}

let outcome: Outcome | undefined;

/** Loads the script of all pages except the overview. A failure is shown when one of them is opened. */
export async function loadOtherPages(): Promise<Outcome> {
  outcome ??= await import('./other-pages.ts').then(
    (data) => ({ data }),
    (error: unknown) => ({
      error: errorMessage(error),
    }),
  );
  return outcome;
}

/** A page that shows a loading message until its script has loaded. */
export function deferredPage(name: keyof Pages): View['Page'] {
  return function DeferredPage({ query }) {
    const [{ data, error }, setOutcome] = useState(outcome ?? {});
    useLayoutEffect(() => void loadOtherPages().then(setOutcome), []);
    const failure =
      error === undefined ? undefined : { code: 'UNREACHABLE', message: `${t.failed}\n${error}` };
    // Browsers cache a failed import until the document is reloaded.
    return (
      <Loaded reading={{ data, failure, reload: () => location.reload() }}>
        {({ [name]: Page }) => <Page query={query} />}
      </Loaded>
    );
  };
}
