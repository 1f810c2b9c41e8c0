/** Describes one option as `--name VALUE = default`. Whitespace is dropped because help wraps anywhere. */
function fact(names: string, value: string, description: string): string {
  const text = description.replace(/\s/g, '');
  const fallback = (/\(default:([^()]+)\)$/.exec(text) ?? /\((\d+)minutesbydefault\)$/.exec(text))?.[1];
  if (value === '') return names;
  if (fallback === undefined) return `${names} ${value}`;
  // Apache's default group id for the consumer performance test is random.
  return `${names} ${value} = ${fallback.replace(/^perf-consumer-.*/, 'perf-consumer-N')}`;
}

/** Reads a table in which both columns wrap. */
function tableFacts(table: string): string[] {
  const column = table.indexOf('Description');
  return table
    .split(/^(?=(?:\* )?--\w)/m)
    .slice(1)
    .map((row) => {
      const lines = row.split('\n');
      const left = lines.map((line) => line.slice(0, column).trim()).join('');
      const [, name = '', bracket] = /(--[\w.-]+) ?([<[])?/.exec(left) ?? [];
      const value = bracket === '[' ? '[VALUE]' : 'VALUE';
      return fact(name, bracket === undefined ? '' : value, lines.map((line) => line.slice(column)).join(''));
    });
}

/** Reads an indented list, in which an option may have several names. */
function listFacts(help: string): string[] {
  return Array.from(
    help.matchAll(/^ {2}(-\S+(?: \S+)*)(.*(?:\n {3}.*)*)/gm),
    ([, head = '', description = '']) => {
      const forms = head.split(', ');
      const value = head.endsWith(' ...]') ? 'VALUE...' : 'VALUE';
      return fact(
        forms.map((form) => form.split(' ')[0]).join('/'),
        forms.at(-1)?.includes(' ') ? value : '',
        description,
      );
    },
  );
}

/** The option names, kinds of argument and defaults in a help text, whether Apache's or ours. */
export function optionFacts(help: string): string[] {
  const table = help.search(/^Option .*Description/m);
  // Apache's tools print a default of "" as "(default: )", which counts as none.
  return (table < 0 ? listFacts(help) : tableFacts(help.slice(table))).sort();
}
