import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parser } from '@prometheus-io/lezer-promql';
import { parse as parseYaml } from 'yaml';
import { goldenJson } from './golden.ts';

export const CONFIG = fileURLToPath(new URL('../../../config/', import.meta.url));

interface Dashboard {
  readonly uid: string;
  readonly panels: readonly {
    readonly id: number;
    readonly title: string;
    readonly targets?: readonly { expr: string }[];
  }[];
  readonly templating: { readonly list: readonly { name: string; type: string; definition?: string }[] };
}

/** PromQL, and where it stands. */
export interface Query {
  readonly where: string;
  readonly expr: string;
}

export function ownDashboards(): Dashboard[] {
  const directory = join(CONFIG, 'grafana');
  return readdirSync(directory).map(
    (name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) as Dashboard,
  );
}

/** Of panels and variables, as Grafana sends them when `All` is chosen everywhere. */
export function dashboardQueries({ uid, panels, templating }: Dashboard): Query[] {
  const values = new Map(templating.list.map(({ name }) => [name, name === 'quantile' ? '0.99' : '.*']));
  values.set('__rate_interval', '1m');
  const filled = (expr: string) =>
    expr.replace(/\$(\w+)/g, (_, name: string) => {
      const value = values.get(name);
      if (value === undefined) throw new Error(`${uid} has no variable ${name}`);
      return value;
    });
  const ofPanels = panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => ({ title, expr })));
  const ofVariables = templating.list.flatMap(({ name, definition }) => {
    const expr = definition?.replace(/^label_values\((.*), (\w+)\)$/, 'count by ($2) ($1)');
    return expr === undefined ? [] : [{ title: name, expr }];
  });
  return [...ofPanels, ...ofVariables].map(({ title, expr }) => ({
    where: `${uid}: ${title}`,
    expr: filled(expr),
  }));
}

export function alertQueries(): Query[] {
  type Rules = { groups: { rules: { alert: string; expr: string }[] }[] };
  const { groups } = parseYaml(readFileSync(join(CONFIG, 'prometheus/alerts.yml'), 'utf8')) as Rules;
  return groups.flatMap(({ rules }) => rules.map(({ alert, expr }) => ({ where: alert, expr })));
}

/** A dashboard of others, by what its queries need. */
interface PublicDashboard {
  readonly title: string;
  /** Names of metrics, each with the labels that are matched or grouped by, beside those that a scraper adds. */
  readonly needs: Readonly<Record<string, readonly string[]>>;
}

/** What no server of ours exposes, and why. */
export const EXCEPTIONS: readonly (readonly [name: RegExp, reason: string])[] = [
  [/^jvm_/, 'there is no JVM: nodejs_* tell of heap and event loop'],
  [/^(container|kubelet)_/, "Kubernetes tells of containers and volumes, also beside Apache's servers"],
];

export function publicDashboards(): PublicDashboard[] {
  return goldenJson<PublicDashboard[]>('dashboards/public-dashboards.json');
}

/** What a public dashboard needs, as selectors. */
export function publicQueries({ title, needs }: PublicDashboard): Query[] {
  return Object.entries(needs)
    .filter(([name]) => !EXCEPTIONS.some(([pattern]) => pattern.test(name)))
    .map(([name, labels]) => ({
      where: title,
      expr: `${name}{${labels.map((label) => `${label}!=""`).join(',')}}`,
    }));
}

export interface Selector {
  readonly text: string;
  readonly name: string;
  readonly matchers: readonly { readonly label: string; readonly op: string; readonly value: string }[];
  /** The labels of `by` in the nearest aggregation around it. */
  readonly groupedBy: readonly string[];
}

type Node = ReturnType<typeof parser.parse>['topNode'];

/** Throws for what is no PromQL. */
export function selectorsOf(expr: string): Selector[] {
  const textOf = (node: Node | null | undefined) => (node ? expr.slice(node.from, node.to) : '');
  const selectors: Selector[] = [];
  parser.parse(expr).iterate({
    enter({ node }) {
      if (node.type.isError) throw new Error(`no PromQL at ${node.from}: ${expr}`);
      if (node.name !== 'VectorSelector') return;
      const matchers = (node.getChild('LabelMatchers')?.getChildren('UnquotedLabelMatcher') ?? []).map(
        (matcher) => ({
          label: textOf(matcher.getChild('LabelName')),
          op: textOf(matcher.getChild('MatchOp')),
          value: textOf(matcher.getChild('StringLiteral')).slice(1, -1),
        }),
      );
      let around = node.parent;
      while (around !== null && around.name !== 'AggregateExpr') around = around.parent;
      const modifier = around?.getChild('AggregateModifier');
      const grouping = modifier?.getChild('By') ? modifier.getChild('GroupingLabels') : null;
      const groupedBy = (grouping?.getChildren('LabelName') ?? []).map(textOf);
      selectors.push({ text: textOf(node), name: textOf(node.getChild('Identifier')), matchers, groupedBy });
    },
  });
  return selectors;
}
