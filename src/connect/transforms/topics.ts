/** The plugins that match topic names. */
import { RE2JS } from 're2js';
import { string } from '../../base/config-keys/config-def.ts';
import { required } from '../core/config.ts';
import { predicate, transform } from '../core/plugin.ts';
import { perTopic, regexProblems, renaming, renamingProblems } from './renaming.ts';

export const RegexRouter = transform({
  name: 'RegexRouter',
  config: {
    regex: required(string(null, { doc: 'A regular expression for the whole topic name.' })),
    replacement: required(string(null, { doc: 'The new name. $1 is the first group.' })),
  },
  validate: ({ regex, replacement }) => renamingProblems(['regex', regex], ['replacement', replacement]),
  create({ regex, replacement }) {
    const renamed = renaming(regex, replacement);
    return (record) => ({ ...record, topic: renamed(record.topic) ?? record.topic });
  },
});

export const TopicNameMatches = predicate({
  name: 'TopicNameMatches',
  config: { pattern: required(string(null, { doc: 'A regular expression for the whole topic name.' })) },
  validate: ({ pattern }) => regexProblems('pattern', pattern),
  create({ pattern }) {
    const compiled = RE2JS.compile(pattern);
    const matches = perTopic((topic) => compiled.matches(topic));
    return ({ topic }) => matches(topic);
  },
});
