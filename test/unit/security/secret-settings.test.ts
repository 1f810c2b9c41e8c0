// biome-ignore-all lint/suspicious/noTemplateCurlyInString: config provider references have this syntax
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  connectorSecrets,
  isSecretKey,
  mayHoldSecret,
  redactSecrets,
  shownArgument,
  shownConnectorValue,
  withoutEmbeddedSecrets,
} from '../../../src/security/secret-settings.ts';

it('distinguishes settings that hold a secret from those that name its location', () => {
  const secret = [
    'ssl.keystore.key',
    'ssl.key.pem',
    'sasl.jaas.config',
    'delegation.token.master.key',
    'password.encoder.secret',
    'zookeeper.SASLAuthenticationProvider.superPassword',
  ];
  const open = ['ssl.key.location', 'ssl.keyStore.passwordPath', 'java.security.auth.login.config'];
  assert.deepEqual([...secret, ...open].filter(isSecretKey), secret);
});

it('shows a word of a command line up to its first secret', () => {
  for (const [word, shown] of [
    ['retention.ms=1', 'retention.ms=1'],
    ['a=1,ssl.key.password = b,c', 'a=1,ssl.key.password =[hidden]'],
    ['SCRAM-SHA-512=[iterations=8192,password=b]', 'SCRAM-SHA-512=[hidden]'],
    ['ssl.keystore.key=b\nc', 'ssl.keystore.key=[hidden]'],
  ] as const)
    assert.equal(shownArgument(word), shown);
});

/** A value, its masked form, and the secrets in it. */
const EMBEDDED: readonly (readonly [string, string, ...string[]])[] = [
  ['https://ann:s3cret@localhost', 'https://ann:[hidden]@localhost', 's3cret'],
  ['redis://:p@ss@localhost/0', 'redis://:[hidden]@localhost/0', 'p@ss'],
  [`db://ann:${'x'.repeat(2000)}@localhost`, 'db://ann:[hidden]@localhost', 'x'.repeat(2000)],
  ['https://t0ken@localhost/x', 'https://[hidden]@localhost/x', 't0ken'],
  ['https://localhost/?key=k3y1&a=1', 'https://localhost/?key=[hidden]&a=1', 'k3y1'],
  ['https://localhost/?sv=1&sig=s1gn', 'https://localhost/?sv=1&sig=[hidden]', 's1gn'],
  ["https://localhost/?password=it's-me", 'https://localhost/?password=[hidden]', "it's-me"],
  ['https://localhost/?password=ab",cd&a=1', 'https://localhost/?password=[hidden]&a=1', 'ab",cd'],
  ['db://ann:12",cd@localhost', 'db://ann:[hidden]@localhost', '12",cd'],
  [String.raw`{"url":"db://h?password=ab\",cd","a":1}`, '{"url":"db://h?password=[hidden]","a":1}'],
  ['ann:p@:/ss@tcp(localhost:3306)/shop', 'ann:[hidden]@tcp(localhost:3306)/shop', 'p@:/ss'],
  ['mysql://ann@tcp(localhost:3306)/shop', 'mysql://ann@tcp(localhost:3306)/shop'],
  ['Endpoint=x;SharedAccessKey=k3y1;a=1', 'Endpoint=x;SharedAccessKey=[hidden];a=1', 'k3y1'],
  ['Server=x;PWD=s3cret;a=1', 'Server=x;PWD=[hidden];a=1', 's3cret'],
  ['password=s3cret host=x', 'password=[hidden] host=x', 's3cret'],
  ["host=x api_key = 'two words'", "host=x api_key = '[hidden]'", 'two words'],
  ['Plain required password="two words";', 'Plain required password="[hidden]";', 'two words'],
  ['user="token=" password="two words"', 'user="token="[hidden]"[hidden]"', 'two words'],
  ['a=1;password="two words";b=2', 'a=1;password=[hidden]";b=2', 'two words'],
  ['postgres://ann@localhost?ssl=true', 'postgres://ann@localhost?ssl=true'],
  ['db://ann:${env:PASS}@localhost', 'db://ann:${env:PASS}@localhost'],
  ['Plain required password="${env:PASS}";', 'Plain required password="${env:PASS}";'],
];

it('hides secrets in URLs, connection strings and JAAS configurations', () => {
  for (const [value, shown, ...secrets] of EMBEDDED) {
    assert.equal(shownConnectorValue('url', value, new Set()), shown);
    const found = connectorSecrets('url', value, new Set());
    for (const secret of secrets)
      assert.equal(redactSecrets(`bad ${secret}.`, found), 'bad [hidden].', value);
  }
});

it('hides the whole value of a secret key, unless it is empty or a config provider reference', () => {
  const shown = (key: string, value: string) => shownConnectorValue(key, value, new Set(['pin']));
  assert.equal(shown('pin', '12'), '[hidden]');
  assert.equal(shown('sasl.jaas.config', 'Plain required password="${env:PASS}";'), '[hidden]');
  assert.equal(shown('auth.token', '${file:/etc/secrets:token}'), '${file:/etc/secrets:token}');
  assert.equal(shown('auth.token', ''), '');
});

it('redacts all of two secrets that overlap, and skips short ones', () => {
  assert.equal(redactSecrets('abcdef, abcd, a', ['abcd', 'cdef', 'a', 'hidden']), '[hidden], [hidden], a');
  assert.equal(
    redactSecrets('a-long a', ['', 'a', 'a-long'], { placeholder: '***', minLength: 0 }),
    '*** ***',
  );
});

it('hides only the passwords in a message', () => {
  for (const text of [
    '{"host":"db","password":"§","port":5432}',
    '{ "db": { "dbPass" : "§", "api_key": "§" } }',
    "{'pwd': '§'}",
    String.raw`{"options":"{\"user\":\"shop\",\"password\":\"§\"}","a":"b"}`,
    String.raw`{"jaas":"Module required password=\"§\";"}`,
    '{"url":"jdbc:postgresql://db/shop?password=§","user":"shop"}',
    '{"url":"amqp://shop:§@db"}',
    'export DB_PASSWORD=§',
    '<db><user>shop</user><password>§</password></db>',
    '<password>\n  §</password>',
    '<property><name>db.password</name>\n<value>§</value></property>',
    '<property name="user" value="shop"/><property name="password" value="§"/>',
    'url=jdbc:oracle:thin:shop/§@db:1521/orders',
    '{"privateKey":"§","publicKey":"a"}',
    '-----BEGIN RSA PRIVATE KEY-----§-----END RSA PRIVATE KEY-----',
    '{"port":1,"dsn":"shop:§@tcp(db:3306)/orders"}',
    'dsn=mysql://shop:§@unix(/run/db)/orders',
    '[{"name":"DB_PASSWORD","value":"§"},{"name":"DB_USER","value":"shop"}]',
    'dubbo%3A%2F%2Fdb%3A20880%2Fx%3Fpassword%3D§%26owner%3Dann%40example.com',
    '{"url":"amqp%3a%2f%2fshop%3a§%40db","a":1}',
  ]) {
    assert.equal(withoutEmbeddedSecrets(text.replaceAll('§', 'made-up')), text.replaceAll('§', '[hidden]'));
    assert.ok(mayHoldSecret(text), text);
  }
  assert.equal(
    withoutEmbeddedSecrets(String.raw`{"password":"a\" b","pwd":1234}`),
    '{"password":"[hidden]","pwd":[hidden]}',
  );
  assert.equal(
    withoutEmbeddedSecrets('{"password":["a]", "b"],"user":["c"]}'),
    '{"password":[[hidden]],"user":["c"]}',
  );
  assert.equal(withoutEmbeddedSecrets('password=${DB_PASSWORD:made-up}'), 'password=[hidden]');
  for (const text of [
    '{"bypass":"yes","password":"","token":null,"key":"a"}',
    '{"url":"http://db:8080","owner":"ann@example.com"}',
    'password=\nuser=shop',
    '{"password":[]}',
    '- name: DB_PASSWORD\n  valueFrom: vault',
    'url=jdbc:oracle:thin:@//db:1521/orders',
  ])
    assert.equal(withoutEmbeddedSecrets(text), text);
});

it('suspects a secret wherever its name occurs, in any layout', () => {
  for (const text of [
    '<str name="password">x</str>',
    '<property name="hibernate.connection.password">x</property>',
    'db: {user: shop, pass: x}',
    'db.pwd x',
    'user,passwd\nshop,x',
    '{"passwordHash":{"value":"x"}}',
    'env:\n- name: DB_PASSWORD\n  value: x',
    'run --api-key x',
    'ssl.key.pem: x',
    'AccessKey x',
    'clientSecretValue x',
    'authTokens = [x]',
    'Authorization: Bearer x',
    'basic.auth.user.info x',
    'http.headers=X-Auth:x',
  ])
    assert.ok(mayHoldSecret(text), text);
});

it('suspects no secret in similar words, or in a URL without one', () => {
  for (const text of [
    '{"mode":"passive","passengers":3,"bypass":true,"key":"a","keys":["b"]}',
    '<tokenizer name="standard"/><uniqueKey>id</uniqueKey>',
    'ssl.key.location=/etc/a\nssl.keystore.type=PEM\ndefault_keyspace=shop',
    'org.apache.kafka.connect.transforms.ExtractField$Key',
    '{"url":"http://db:8080","owner":"ann@example.com"}',
    'postgres://ann@localhost?ssl=true',
  ])
    assert.equal(mayHoldSecret(text), false, text);
});

it('finds the passwords of connectors by the same names, and not in the settings of transforms', () => {
  const shown = (key: string, value: string) => shownConnectorValue(key, value, new Set());
  for (const key of ['db.pass', 'ftp.pwd']) assert.equal(shown(key, 'made-up'), '[hidden]');
  assert.equal(shown('options', '{"user":"shop","pass":"made-up"}'), '{"user":"shop","pass":"[hidden]"}');
  assert.equal(shown('transforms.cast.spec', 'token:string'), 'token:string');
});

it('takes linear time for repetitive settings', () => {
  for (const part of [
    '"pwd":"',
    String.raw`\"pwd\":\"`,
    '<pwd><![CDATA[',
    'pwd=\\\n',
    '?key=',
    '"pwd":',
    'pwd: |\n ',
    'jdbc:oracle:thin:a/',
    '<pwd> ',
    '"pwd":[',
    String.raw`'pwd':[1\"`,
    'a:',
    'a://',
    '%3A%2F%2Fa%3A',
    '%3Fkey%3D',
    'name: pwd ',
    '-----BEGIN PRIVATE KEY-----',
    ' ',
  ]) {
    const text = part.repeat(50_000);
    const before = process.cpuUsage();
    const isChanged = withoutEmbeddedSecrets(text) !== text;
    assert.ok(mayHoldSecret(text) || !isChanged, part);
    // CPU time does not grow with the machine's load. A linear scan needs a small part of this limit.
    const cpuMs = process.cpuUsage(before).user / 1000;
    assert.ok(cpuMs < 10_000, `${part}: ${cpuMs} ms`);
  }
});
