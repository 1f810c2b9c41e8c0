import { helpRow } from '../common/help-layout.ts';
import { introduction } from '../tool/introductions.ts';
import {
  type ArgParserSpec,
  type ArgSpec,
  type ArgToolSpec,
  argsOf,
  hasValue,
  metavarOf,
} from './arg-spec.ts';

const WIDTH = 75;

function valueText(arg: ArgSpec): string {
  if (!hasValue(arg)) return '';
  const metavar =
    arg.metavar === undefined && arg.choices !== undefined ? `{${arg.choices.join(',')}}` : metavarOf(arg);
  return arg.takes === 'many' ? ` ${metavar} [${metavar} ...]` : ` ${metavar}`;
}

const bare = (arg: ArgSpec) => `${arg.flags[0]}${valueText(arg)}`;
const short = (arg: ArgSpec) => (arg.required === true ? bare(arg) : `[${bare(arg)}]`);

/**
 * Returns the usage fragments for flags and groups. For the parent of a subcommand, only required ones are
 * shown.
 */
function usageParts(spec: ArgParserSpec, onlyRequired: boolean): string[] {
  const shown = argsOf(spec).filter(({ hidden }) => hidden !== true);
  const alone = shown.filter(({ group, required }) => group === undefined && (!onlyRequired || required));
  const parts = alone.map(short);
  for (const [name, group] of Object.entries(spec.groups ?? {})) {
    const members = shown.filter((arg) => arg.group === name);
    if (onlyRequired && group.required !== true) continue;
    const [open, close] = group.required === true ? ['(', ')'] : ['[', ']'];
    if (members.length === 1) parts.push(...members.map(group.required === true ? bare : short));
    else {
      members.forEach((arg, index) => {
        if (index > 0) parts.push('|');
        const last = index === members.length - 1;
        parts.push(`${index === 0 ? open : ''}${bare(arg)}${last ? close : ''}`);
      });
    }
  }
  return parts;
}

function subcommandList({ commands }: ArgToolSpec): string {
  return commands?.metavar ?? `{${Object.keys(commands?.verbs ?? {}).join(',')}}`;
}

/** Returns the `usage: ...` text of a command or subcommand, with a trailing newline. */
export function usageText(tool: ArgToolSpec, subcommand?: string): string {
  const of = subcommand === undefined ? undefined : tool.commands?.verbs[subcommand];
  const parts =
    of === undefined || subcommand === undefined
      ? [...usageParts(tool, false), ...(tool.commands === undefined ? [] : [subcommandList(tool), '...'])]
      : [...usageParts(tool, true), subcommand, ...usageParts(of, false)];
  const start = `usage: ${tool.prog}`;
  const indent = ' '.repeat(start.length);
  let text = start;
  let width = start.length;
  for (const part of parts) {
    if (width > start.length && width + 1 + part.length > WIDTH) {
      text += `\n${indent}`;
      width = start.length;
    }
    text += ` ${part}`;
    width += 1 + part.length;
  }
  return `${text}\n`;
}

/** Returns the help text of a command or subcommand, with a trailing newline. */
export function helpOf(tool: ArgToolSpec, subcommand?: string): string {
  const verbs = Object.entries(tool.commands?.verbs ?? {}).map(([name, spec]) => ({ name, ...spec }));
  const verb = verbs.find(({ name }) => name === subcommand);
  const sections = [usageText(tool, subcommand), introduction(tool.command, verb)];
  if (verb === undefined && verbs.length > 0) {
    sections.push(`Commands:\n${verbs.map(({ name, help }) => helpRow(`  ${name}`, help)).join('')}`);
  }
  const rows = argsOf(verb ?? tool)
    .filter(({ hidden }) => hidden !== true)
    .map((arg) => helpRow(`  ${arg.flags.join(', ')}${valueText(arg)}`, arg.help, arg.defaultValue));
  return [...sections, `Options:\n${rows.join('')}`].join('\n');
}
