import { useEffect, useState } from 'preact/hooks';
import type { About } from '../api/about.ts';
import { href, useAddress } from './address.ts';
import { allViews } from './all-views.ts';
import { AboutContext, useRead } from './hooks.ts';
import { language, setLanguage, texts } from './language.ts';
import { Loaded } from './ui/notices.tsx';
import type { View } from './view.ts';

const t = texts({
  otherLanguage: ['中文', 'English'],
  readOnly: ['read-only', '只读'],
});

export function App() {
  const about = useRead('about', {});
  const [shown, setShown] = useState(language());
  const switchLanguage = () => {
    setLanguage(shown === 'en' ? 'zh' : 'en');
    setShown(language());
  };
  useEffect(() => {
    document.documentElement.lang = shown;
  }, [shown]);
  return (
    <Loaded reading={about}>
      {(data) => <Frame key={shown} about={data} onLanguage={switchLanguage} />}
    </Loaded>
  );
}

function isServed({ needs }: View, about: About): boolean {
  return (
    needs === undefined || (needs === 'kafka' ? about.bootstrapServers : about.zookeeperConnect) !== null
  );
}

function Frame({ about, onLanguage }: { about: About; onLanguage: () => void }) {
  const address = useAddress();
  const views = allViews.filter((view) => isServed(view, about));
  const view = views.find(({ name }) => name === address.view) ?? views[0];
  return (
    <AboutContext.Provider value={about}>
      <header class="top">
        <a class="brand" href="#/">
          <img src="icon.svg" alt="" width="22" height="22" />
          Streamkeeper
        </a>
        <nav>
          {views
            .filter(({ within }) => within === undefined)
            .map(({ name, title }) => (
              <a key={name} href={href(name)} aria-current={name === (view?.within ?? view?.name) && 'page'}>
                {title()}
              </a>
            ))}
        </nav>
        {about.isReadOnly && <span class="badge">{t.readOnly}</span>}
        <button type="button" class="quiet" onClick={onLanguage}>
          {t.otherLanguage}
        </button>
      </header>
      <main>{view && <view.Page key={view.name} query={address.query} />}</main>
    </AboutContext.Provider>
  );
}
