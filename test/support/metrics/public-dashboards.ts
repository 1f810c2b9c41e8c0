/** Dashboards of others, by what each of their queries needs; `tools/golden/dashboard-needs.ts` writes that down. */
import { readFileSync } from 'node:fs';
import { parse as parseYaml } from 'yaml';
import { goldenJson } from '../golden.ts';
import type { Query } from './dashboards.ts';
import { answerTo, type Need, promqlOf, type Series, selectorsOf } from './query-needs.ts';

export const PUBLIC_DASHBOARDS = 'dashboards/public-dashboards.json';

export interface VariableQuery {
  readonly variable: string;
  readonly need: Need;
  /** Whose values are offered; without it, whole series are. */
  readonly label?: string;
  /** Cuts the choice out of what is offered. */
  readonly pattern?: string;
  /** What the choice `All` stands for, where there is one: a regular expression, or true for the list of the others. */
  readonly all?: string | true;
}

export interface PanelQuery {
  readonly panel: string;
  readonly need: Need;
  readonly legend: readonly string[];
}

export interface PublicDashboard {
  readonly title: string;
  readonly by: string;
  readonly source: string;
  readonly licence: string;
  /** Variables first, each behind those that it uses. */
  readonly queries: readonly (VariableQuery | PanelQuery)[];
}

export function publicDashboards(): PublicDashboard[] {
  return goldenJson<PublicDashboard[]>(PUBLIC_DASHBOARDS);
}

/** What no server of ours exposes, by who does. */
const FOREIGN = {
  // There is none: nodejs_* tell of heap and event loop.
  JVM: /^jvm_/,
  // It tells of containers and volumes, also beside Apache's servers.
  Kubernetes: /^(container|kubelet)_/,
};

export interface PublicQuery extends Query {
  /** Who would have to answer, if not our servers. */
  readonly foreign: string | undefined;
}

/** Every query, with variables as Grafana fills them from these series: `All` where it is offered, else the first choice. */
export function publicQueries({ title, queries }: PublicDashboard, all: readonly Series[]): PublicQuery[] {
  // Juju adds this one to the dashboards that it installs.
  const values = new Map([['juju_unit', '.+']]);
  const filled = (text: string) =>
    text.replace(/\$(\w+)/g, (_, name: string) => {
      const value = values.get(name);
      if (value === undefined) throw new Error(`${title} has no variable ${name}`);
      return value;
    });
  const filledNeed = (need: Need) =>
    JSON.parse(JSON.stringify(need), (_, value) =>
      typeof value === 'string' ? filled(value) : value,
    ) as Need;
  return queries.map((query) => {
    const need = filledNeed(query.need);
    const [foreign] =
      Object.entries(FOREIGN).find(([, names]) => selectorsOf(need).some(({ name }) => names.test(name))) ??
      [];
    if ('panel' in query)
      return { where: `${title}: ${query.panel}`, expr: promqlOf(need, query.legend), foreign };
    const where = `${title}: $${query.variable}`;
    const choices = choicesOf(answerTo(need, all), query.label, filled(query.pattern ?? '(.*)'));
    const [first] = choices;
    if (first === undefined) throw new Error(`${where} has nothing to choose`);
    const listed = `(${choices.map((choice) => choice.replace(/[^\w-]/g, '\\$&')).join('|')})`;
    values.set(query.variable, query.all === true ? listed : (query.all ?? first));
    return { where, expr: promqlOf(need, query.label === undefined ? [] : [query.label]), foreign };
  });
}

function choicesOf(answer: readonly Series[], label: string | undefined, pattern: string): string[] {
  const textOf = ({ __name__: name = '', ...labels }: Series) =>
    `${name}{${Object.entries(labels).map(([key, value]) => `${key}="${value}"`)}}`;
  const offered = answer.flatMap((series) => (label === undefined ? textOf(series) : (series[label] ?? [])));
  return [...new Set(offered.flatMap((text) => new RegExp(pattern).exec(text)?.[1] ?? []))].sort();
}

/** One of Prometheus' rules with the action `replace`. */
export interface Relabelling {
  readonly source_labels?: readonly string[];
  readonly separator?: string;
  readonly regex?: string;
  readonly target_label: string;
  readonly replacement?: string;
}

export interface Job {
  readonly job_name: string;
  readonly relabel_configs?: readonly Relabelling[];
  readonly metric_relabel_configs?: readonly Relabelling[];
}

/** What docs/operations/monitoring.md tells the users of these dashboards to add to a job. */
export function documentedRules(name: string): Job | undefined {
  const page = readFileSync(new URL('../../../../docs/operations/monitoring.md', import.meta.url), 'utf8');
  const [, block = ''] = /^```yaml\n(.*?)^```/ms.exec(page) ?? [];
  return (parseYaml(block) as { scrape_configs: Job[] }).scrape_configs.find((job) => job.job_name === name);
}
