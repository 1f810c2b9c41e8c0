import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { problemsOf, summaryOf, type TestResult, unknownTests } from '../../compat/apache-suites/results.ts';
import type { ExpectedFailure } from '../../compat/apache-suites/suite.ts';

const expected: ExpectedFailure[] = [
  { kind: 'internals', reason: 'reads a field', tests: ['ATest.all', 'ATest.some#2'], message: /field/ },
  { kind: 'setup', reason: 'depends on timing', tests: ['ATest.racy'], isIntermittent: true },
];

function result(test: string, status: TestResult['status'], message = ''): TestResult {
  return { test, status, message, displayName: test, servers: 'standalone', durationMs: 1 };
}

const classWith = (...tests: TestResult[]) => ({ className: 'org.example.ATest', tests });

describe("the verdict on Apache's test suites", () => {
  const cases: [string, TestResult[], string[]][] = [
    ['accepts a listed failure in every variant', [result('all#3', 'failed', 'field')], []],
    [
      'accepts both results of an intermittent test',
      [result('racy#1', 'failed'), result('racy#2', 'passed')],
      [],
    ],
    ['rejects an unlisted failure', [result('other', 'failed', 'field')], ['ATest.other: field']],
    [
      'rejects the failure of an unlisted variant',
      [result('some#1', 'failed', 'field'), result('some#2', 'failed', 'field')],
      ['ATest.some#1: field'],
    ],
    [
      'rejects a listed failure with another message',
      [result('all', 'failed', 'timeout')],
      ['ATest.all: timeout'],
    ],
    [
      'rejects a listed test that passes',
      [result('all', 'passed')],
      ['ATest.all passed: remove it from expected-failures.ts'],
    ],
    ['rejects a class without tests', [], ['ATest: no test ran']],
    ['rejects a class whose tests were all skipped', [result('other', 'skipped')], ['ATest: no test ran']],
  ];
  for (const [name, tests, problems] of cases)
    it(name, () => assert.deepEqual(problemsOf(classWith(...tests), expected), problems));

  it('rejects a class whose JVM ended early', () => {
    const interrupted = { ...classWith(result('other', 'passed')), interruption: 'the JVM ended early' };
    assert.deepEqual(problemsOf(interrupted, expected), ['ATest: the JVM ended early']);
  });

  it('names the listed tests that did not run', () => {
    const results = [classWith(result('all#1', 'failed'), result('some#1', 'passed'))];
    assert.deepEqual(unknownTests(results, expected), ['ATest.some#2', 'ATest.racy']);
  });

  it('counts tests without a server separately', () => {
    const tests = [
      result('a', 'passed'),
      { ...result('b', 'passed'), servers: 'none' },
      result('racy', 'failed'),
    ];
    assert.equal(
      summaryOf([classWith(...tests)], expected),
      '1 passed, 1 passed without a server, 1 failed as expected (setup)',
    );
  });
});
