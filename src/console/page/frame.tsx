import { useEffect, useErrorBoundary, useLayoutEffect, useRef } from 'preact/hooks';
import type { About } from '../api/about.ts';
import { allViews } from './all-views.ts';
import { type Address, href, useAddress } from './common/address.ts';
import { failureOf } from './common/calls.ts';
import { AboutContext } from './common/hooks.ts';
import { language, texts } from './common/language.ts';
import { pageLab } from './common/page-lab.ts';
import type { View } from './common/view.ts';
import { SlowTimeNotice } from './slow-time-notice.tsx';
import { currentTheme, setTheme, THEMES } from './theme.ts';
import { Heading } from './ui/layout.tsx';
import { Trouble } from './ui/notices.tsx';

const t = texts({
  otherLanguage: ['中文', 'English'],
  readOnly: ['read-only', '只读'],
  skip: ['Skip to content', '跳到正文'],
  menu: ['Main menu', '主菜单'],
  theme: ['Theme', '配色'],
  system: ['System', '跟随系统'],
  light: ['Light', '浅色'],
  dark: ['Dark', '深色'],
  unknown: ['There is no such page', '没有这个页面'],
  kafka: [
    'This console has no brokers configured: start it with -b.',
    '此控制台未连接 Broker：请使用 -b 启动。',
  ],
  zookeeper: [
    'This console has no ZooKeeper configured: start it with -z.',
    '此控制台未连接 ZooKeeper：请使用 -z 启动。',
  ],
  registry: [
    'This console has no schema registry configured: start it with --schema-registry.',
    '此控制台未连接 Schema Registry：请使用 --schema-registry 启动。',
  ],
  connect: [
    'This console has no Connect worker configured: start it with --connect-url.',
    '此控制台未连接 Connect Worker：请使用 --connect-url 启动。',
  ],
  lab: ['Only streamkeeper lab has this page.', '只有 streamkeeper lab 提供此页面。'],
  home: ['Go to the overview', '返回概览'],
  broken: ['This page failed to load', '此页面出错了'],
});

/** The lab's file has it inline. */
const ICON = document.querySelector<HTMLLinkElement>('link[rel=icon]')?.href;

function isServed({ needs }: View, about: About): boolean {
  if (needs === 'lab') return about.isLab === true;
  if (needs === 'registry') return about.hasSchemaRegistry;
  if (needs === 'connect') return about.hasConnect;
  return (
    needs === undefined || (needs === 'kafka' ? about.bootstrapServers : about.zookeeperConnect) !== null
  );
}

export function Frame({ about, onLanguage }: { about: About; onLanguage(): void }) {
  const address = useAddress();
  const view = allViews.find((each) =>
    address.view === '' ? isServed(each, about) : each.name === address.view,
  );
  const cluster = about.bootstrapServers ?? about.zookeeperConnect ?? '';
  const { name, id, path } = address.query;
  const title = [
    (name ?? id ?? path)?.slice(0, 200).replace(/\p{C}/gu, '\ufffd'),
    view?.title(),
    cluster,
    'Streamkeeper',
  ];
  useLayoutEffect(() => {
    document.title = title.filter(Boolean).join(' · ');
  });
  const main = useRef<HTMLElement>(null);
  const before = useRef(view);
  useLayoutEffect(() => {
    if (before.current === view) return;
    before.current = view;
    scrollTo(0, 0);
    if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true });
  }, [view]);
  useEffect(() => {
    addEventListener('keydown', searchBySlash);
    return () => removeEventListener('keydown', searchBySlash);
  }, []);
  return (
    <AboutContext.Provider value={about}>
      <button type="button" class="skip" onClick={() => main.current?.focus()}>
        {t.skip}
      </button>
      <header class="top">
        <a class="brand" href="#/">
          <img src={ICON} alt="" width="22" height="22" />
          Streamkeeper
        </a>
        <nav aria-label={t.menu}>
          {allViews
            .filter((each) => each.within === undefined && isServed(each, about))
            .map((each) => (
              <a
                key={each.name}
                href={href(each.name)}
                aria-current={each.name === (view?.within ?? view?.name) && 'page'}
              >
                {each.title()}
              </a>
            ))}
        </nav>
        <span class="whose mono faint" title={cluster}>
          {cluster}
        </span>
        {about.isReadOnly && <span class="badge">{t.readOnly}</span>}
        <select
          aria-label={t.theme}
          value={currentTheme()}
          onChange={(event) => setTheme(event.currentTarget.value)}
        >
          {THEMES.map((theme) => (
            <option key={theme} value={theme}>
              {t[theme]}
            </option>
          ))}
        </select>
        <button type="button" class="quiet" onClick={onLanguage}>
          {t.otherLanguage}
        </button>
      </header>
      <main ref={main} tabIndex={-1}>
        {pageLab && view?.name !== 'lab' && <SlowTimeNotice simulation={pageLab.simulation} />}
        {view && isServed(view, about) ? (
          // Views cache rendered text, so another language mounts them again. The lab would lose a lesson's result.
          <ErrorBoundary
            key={view.name === 'lab' ? view.name : `${view.name} ${language()}`}
            view={view}
            address={address}
          />
        ) : (
          <Unknown needs={view?.needs} />
        )}
      </main>
    </AboutContext.Provider>
  );
}

function searchBySlash(event: KeyboardEvent): void {
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.target instanceof Element && event.target.closest('input, textarea, select, dialog')) return;
  const search =
    document.querySelector<HTMLInputElement>('main input[type=search]') ??
    document.querySelector<HTMLInputElement>('main input[aria-keyshortcuts="/"]');
  if (search === null) return;
  event.preventDefault();
  search.focus();
  search.select();
}

function Unknown({ needs }: { needs: View['needs'] }) {
  return (
    <>
      <Heading title={t.unknown} />
      <p>
        {needs && t[needs]} <a href="#/">{t.home}</a>
      </p>
    </>
  );
}

/** An error boundary, so that the menu keeps working when a view throws. */
function ErrorBoundary({ view, address }: { view: View; address: Address }) {
  const [error, retry] = useErrorBoundary((thrown) => reportError(thrown));
  useEffect(() => {
    if (error) retry();
  }, [address]);
  if (!error) return <view.Page query={address.query} />;
  return (
    <>
      <Heading title={t.broken} />
      <Trouble failure={failureOf(error)} onRetry={retry} />
    </>
  );
}
