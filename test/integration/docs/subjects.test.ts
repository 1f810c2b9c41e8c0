import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { exampleOf, subjectLinks } from '../../support/docs/subjects.ts';

// pages.test.ts runs these programs, but compiles them first.
it("the subjects' programs need no compiler", () => {
  for (const { language, text, page, line } of subjectLinks().flatMap(exampleOf)) {
    if (language !== 'ts') continue;
    const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '--check'], {
      input: text,
    });
    assert.equal(status, 0, `${page}:${line}: ${stderr}`);
  }
});
