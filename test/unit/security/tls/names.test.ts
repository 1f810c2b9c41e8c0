import { strict as assert } from 'node:assert';
import { describe, test } from 'node:test';
import { ConfigError } from '../../../../src/base/config-keys/config-error.ts';
import { alternativeNamesOf, subjectOf } from '../../../../src/security/tls/certificate-names.ts';
import { principalMapper } from '../../../../src/security/tls/principal-mapper.ts';
import { javaAnswers } from '../../../support/security/golden-stores.ts';

const java = javaAnswers();

test('the names in certificates are those that Java prints', () => {
  for (const { certificate, subject, others } of java.names) {
    const der = Buffer.from(certificate, 'base64');
    assert.equal(subjectOf(der), subject);
    assert.deepEqual(
      alternativeNamesOf(der).map(({ kind, value }) => `${kind} ${value}`),
      others,
    );
  }
});

describe('rules that map subjects to users', () => {
  for (const rules of new Set(java.rules.map(([text]) => text))) {
    test(`as in Kafka: ${rules}`, () => {
      const cases = java.rules.filter(([text]) => text === rules);
      // Kafka finds a bad replacement when a subject first matches.
      if (cases.some(([, , answer]) => answer === 'refused')) {
        assert.throws(() => principalMapper(rules), ConfigError);
        return;
      }
      const map = principalMapper(rules);
      for (const [, subject, answer] of cases) {
        assert.equal(map(subject), answer === 'no rule' ? undefined : answer.slice('user '.length));
      }
    });
  }

  test('without rules the subject is the user', () => assert.equal(principalMapper(null)('CN=a'), 'CN=a'));

  test('a subject on which Java would backtrack for ever gets its answer', () => {
    assert.equal(principalMapper('RULE:^CN=(a+)+$/$1/')(`CN=${'a'.repeat(2000)}!`), undefined);
  });

  test('a subject too long for a rule does not fall through to a later one', () => {
    assert.equal(principalMapper('RULE:^CN=(a).*$/$1/,DEFAULT')(`CN=${'a'.repeat(3000)}`), undefined);
  });

  test('what RE2 cannot do, or would read in another way, is refused', () => {
    for (const pattern of ['(?!CN=admin)(.*)', '(a)\\1', '(a*+)', '([a-z&&[^b]])', '([a[b]])']) {
      assert.throws(() => principalMapper(`RULE:${pattern}/$1/`), /ssl.principal.mapping.rules has the rule/);
    }
  });
});
