import { helpRow } from '../common/help-layout.ts';
import { type OptionSpec, type OptionSpecs, takesValue } from './option-spec.ts';

/** The table of options in alphabetical order, ending in a line feed. */
export function helpText(specs: OptionSpecs): string {
  const rows = Object.entries(specs)
    .filter(([, spec]) => spec.hidden !== true)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, spec]) =>
      helpRow(
        display(name, spec),
        spec.description + (spec.required === true ? ' Required.' : ''),
        spec.defaults?.join(', '),
      ),
    );
  return helpRow('Option', 'Description') + helpRow('------', '-----------') + rows.join('');
}

function display(name: string, spec: OptionSpec): string {
  if (!takesValue(spec)) return `--${name}`;
  const value = spec.argument ?? spec.type;
  return spec.optionalValue === true ? `--${name} [${value}]` : `--${name} <${value}>`;
}
