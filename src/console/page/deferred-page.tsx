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

type Pages = Omit<typeof import('./other-pages.ts'), 'importLab'>;

interface Outcome<T> {
  readonly data?: T;
  readonly error?: string;
}

/** A script that is loaded once. A failure is shown when one of its pages is opened. */
class Script<T> {
  outcome: Outcome<T> | undefined;
  private readonly read: () => Promise<T>;

  constructor(read: () => Promise<T>) {
    this.read = read;
  }

  readonly load = async (): Promise<Outcome<T>> => {
    this.outcome ??= await this.read().then(
      (data) => ({ data }),
      (error: unknown) => ({ error: errorMessage(error) }),
    );
    return this.outcome;
  };
}

const otherPages = new Script<Pages>(() => import('./other-pages.ts'));
/** Imported by the other pages' script, so that the modules they share stay in that script. */
const lab = new Script(async () => (await import('./other-pages.ts')).importLab());

/** Loads the script of all pages except the overview and the lab. */
export const loadOtherPages = otherPages.load;

export const LabPage = pageOf(lab, 'LabPage');

export function deferredPage(name: keyof Pages): View['Page'] {
  return pageOf(otherPages, name);
}

/** A page that shows a loading message until its script has loaded. */
function pageOf<Name extends string>(
  script: Pick<Script<Record<NoInfer<Name>, View['Page']>>, 'outcome' | 'load'>,
  name: Name,
): View['Page'] {
  return function DeferredPage({ query }) {
    const [{ data, error }, setOutcome] = useState(script.outcome ?? {});
    useLayoutEffect(() => void script.load().then(setOutcome), []);
    const failure =
      error === undefined ? undefined : { code: 'UNREACHABLE', message: `${t.failed}\n${error}` };
    // Browsers cache a failed import until the document is reloaded.
    return (
      <Loaded reading={{ data, failure, reload: () => location.reload() }}>
        {(pages) => {
          const Page: View['Page'] = pages[name];
          return <Page query={query} />;
        }}
      </Loaded>
    );
  };
}
