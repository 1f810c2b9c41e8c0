/** The series labels that a PromQL query requires to return a result, regardless of the values. */
import { parser } from '@prometheus-io/lezer-promql';

/** Its labels, and its name as `__name__`. */
export type Series = Readonly<Record<string, string>>;

export interface Selector {
  /** Empty if a `__name__` matcher selects the series. */
  readonly name: string;
  readonly matchers: readonly (readonly [label: string, op: string, value: string])[];
}

interface Grouping {
  readonly by: readonly string[];
  readonly of: Need;
}

/** Any binary operator. Both sides of `or` are required too, so that neither can name a missing series. */
interface Join {
  readonly join: readonly [Need, Need];
  /** Without it, on all labels. */
  readonly on?: readonly string[];
}

export type Need = Selector | Grouping | Join;

type Node = ReturnType<typeof parser.parse>['topNode'];

/** These change labels in ways that a requirement cannot express. */
const UNKNOWN =
  /^(Without|Ignoring|GroupLeft|GroupRight|CountValues|Label(Replace|Join)|HistogramQuantile|Absent.*|Quoted.*)$/;

/** Throws if the text is not PromQL or selects no series. */
export function needOf(expr: string): Need {
  const tree = parser.parse(expr);
  tree.iterate({
    enter({ type, from }) {
      if (type.isError) throw new Error(`invalid PromQL at ${from}: ${expr}`);
      if (UNKNOWN.test(type.name)) throw new Error(`needOf does not support ${type.name}: ${expr}`);
    },
  });
  const textOf = (node: Node | null) => (node ? expr.slice(node.from, node.to) : '');
  const labelsOf = (node: Node | null) =>
    node?.getChild('GroupingLabels')?.getChildren('LabelName').map(textOf);

  function within(node: Node): Need[] {
    if (node.name === 'VectorSelector') {
      const matchers = (node.getChild('LabelMatchers')?.getChildren('UnquotedLabelMatcher') ?? []).map(
        (matcher): Selector['matchers'][number] => [
          textOf(matcher.getChild('LabelName')),
          textOf(matcher.getChild('MatchOp')),
          textOf(matcher.getChild('StringLiteral')).slice(1, -1).replace(/\\(.)/g, '$1'),
        ],
      );
      return [{ name: textOf(node.getChild('Identifier')), matchers }];
    }
    const inner: Need[] = [];
    for (let child = node.firstChild; child !== null; child = child.nextSibling) inner.push(...within(child));
    const [first, second] = inner;
    if (first === undefined) return [];
    if (node.name === 'BinaryExpr' && second !== undefined) {
      const on = labelsOf(node.getChild('MatchingModifierClause'));
      return [{ join: [first, second], ...(on && { on }) }];
    }
    const keepsLabels = /^(top|bottom)k$/.test(textOf(node.getChild('AggregateOp')));
    if (node.name !== 'AggregateExpr' || keepsLabels) return inner;
    return [{ by: labelsOf(node.getChild('AggregateModifier')) ?? [], of: first }];
  }

  const [need] = within(tree.topNode);
  if (need === undefined) throw new Error(`no series is selected: ${expr}`);
  return need;
}

export function selectorsOf(need: Need): Selector[] {
  if ('name' in need) return [need];
  return 'by' in need ? selectorsOf(need.of) : need.join.flatMap(selectorsOf);
}

/** A query that returns a result, with these labels, exactly when the requirement is met. */
export function promqlOf(need: Need, labels: readonly string[] = []): string {
  if ('by' in need) return `count by (${need.by.join(',')}) (${promqlOf(need.of, [...labels, ...need.by])})`;
  if ('join' in need) {
    const { join, on } = need;
    const left = promqlOf(join[0], [...labels, ...(on ?? [])]);
    return `(${left} and ${on ? `on (${on.join(',')}) ` : ''}${promqlOf(join[1], on)})`;
  }
  const matchers = [
    ...need.matchers.map(([label, op, value]) => `${label}${op}${JSON.stringify(value)}`),
    ...Array.from(new Set(labels), (label) => `${label}!=""`),
  ];
  return `${need.name}{${matchers.join(',')}}`;
}

/**
 * The series of the result. Stricter than Prometheus: every label used to match, group or join must exist.
 */
export function resultSeries(need: Need, all: readonly Series[]): Series[] {
  if ('name' in need) return all.filter((series) => matches(need, series));
  if ('by' in need)
    return resultSeries(need.of, all)
      .map((series) => only(need.by, series))
      .filter((series) => series !== undefined);
  const keyOf = (series: Series) => {
    const labels = need.on ?? Object.keys(series).filter((label) => label !== '__name__');
    const shared = only(labels.toSorted(), series);
    return shared && JSON.stringify(shared);
  };
  const partners = new Set(resultSeries(need.join[1], all).map(keyOf));
  partners.delete(undefined);
  return resultSeries(need.join[0], all).filter((series) => partners.has(keyOf(series)));
}

function only(labels: readonly string[], series: Series): Series | undefined {
  if (!labels.every((label) => label in series)) return undefined;
  return Object.fromEntries(labels.map((label) => [label, series[label] ?? '']));
}

function matches({ name, matchers }: Selector, series: Series): boolean {
  return (
    (name === '' || series['__name__'] === name) &&
    matchers.every(([label, op, value]) => {
      const own = series[label];
      // `.*` would match a missing label, and a variable would select nothing.
      if (own === undefined) return op === '=' && value === '';
      const isSame = op.endsWith('~') ? new RegExp(`^(?:${value})$`).test(own) : own === value;
      return isSame !== op.startsWith('!');
    })
  );
}

/** The labels that Grafana puts into a legend such as `{{topic}}:{{partition}}`. */
export function legendLabels(format = ''): string[] {
  return Array.from(format.matchAll(/\{\{\s*(\w+)\s*\}\}/g), ([, label = '']) => label);
}
