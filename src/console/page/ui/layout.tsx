import type { ComponentChildren } from 'preact';
import { texts } from '../common/language.ts';

const t = texts({ tabs: ['Tabs', '标签页'] });

/** The heading of a view. The children are its buttons. */
export function Heading({ title, children }: { title: ComponentChildren; children?: ComponentChildren }) {
  return (
    <div class="heading">
      <h1>{title}</h1>
      <div class="row">{children}</div>
    </div>
  );
}

export interface Tab {
  readonly title: string;
  readonly href: string;
  readonly isCurrent: boolean;
}

/** Tabs are links, so that each has a URL. */
export function Tabs({ tabs }: { tabs: readonly Tab[] }) {
  return (
    <nav class="tabs" aria-label={t.tabs}>
      {tabs.map(({ title, href, isCurrent }) => (
        <a key={href} href={href} aria-current={isCurrent && 'page'}>
          {title}
        </a>
      ))}
    </nav>
  );
}

/** A list of names and values. */
export function Facts({ facts }: { facts: readonly (readonly [string, ComponentChildren])[] }) {
  return (
    <dl class="facts">
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

interface ScrollableProps {
  readonly as?: 'div' | 'pre';
  readonly class?: string | undefined;
  readonly children: ComponentChildren;
}

/** Content that may overflow. It takes the focus, so that the keyboard can scroll it. */
export function Scrollable({ as: Tag = 'div', ...rest }: ScrollableProps) {
  return <Tag tabIndex={0} {...rest} />;
}
