// Makes test/golden/tls/stores: stores by openssl 3 and keytool 17, with the algorithms of their older releases too, and
// what Java says of them, of ours, of odd names and of mapping rules. After a build:
// node tools/golden/make-tls-stores.mjs KAFKA_CLIENTS_JAR DIR
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createNodeEnv } from '../../dist/src/env/node/create-node-env.js';
import { Der, element, oid, sequence, TAG } from '../../dist/src/security/tls/der.js';
import { STORE_PASSWORD as PASSWORD, Pki } from '../../dist/test/support/security/pki.js';

const [jar, directory] = process.argv.slice(2).map((path) => resolve(path));
mkdirSync(directory, { recursive: true });
process.chdir(directory);
const KEY_PASSWORD = 'key-secret';
const answers = { keys: [], trust: [], names: [], rules: [] };
const questions = [];
const ask = (words, take = () => {}) => questions.push({ words, take });
const openssl = (line) => execFileSync('openssl', line.split(' '), { stdio: 'pipe' });
const keytool = (line) => ask(['keytool', ...line.split(' '), '-noprompt']);
const set = (name, value) => ask(['set', `keystore.pkcs12.${name}`, value]);

function askKey(file, password = PASSWORD, keyPassword = password, manager = 'SunX509') {
  const take = (chain) => answers.keys.push({ file, password, keyPassword, manager, chain });
  ask(['key', file, password, keyPassword, manager], take);
}

function askTrust(file, ...password) {
  ask(['trust', file, ...password], (trusted) =>
    answers.trust.push({ file, password: password[0], trusted }),
  );
}

function opensslStores() {
  const request = (name, kind, more = '') =>
    openssl(
      `req -x509 -newkey ${kind} -nodes -days 36500 -subj /CN=${name} -keyout ${name}.key -out ${name}.crt${more}`,
    );
  const curve = 'ec -pkeyopt ec_paramgen_curve:P-256';
  request('root', curve);
  request('middle', curve, ' -CA root.crt -CAkey root.key');
  for (const [name, kind] of Object.entries({ ec: curve, rsa: 'rsa:2048', ed25519: 'ed25519' })) {
    request(name, kind, ' -CA middle.crt -CAkey middle.key');
  }
  writeFileSync('issuers.crt', readFileSync('root.crt', 'utf8') + readFileSync('middle.crt', 'utf8'));
  const store = (name, key, flags = '', password = PASSWORD) =>
    openssl(
      `pkcs12 -export -inkey ${key}.key -in ${key}.crt -certfile issuers.crt -name key -passout pass:${password} -out ${name}${flags}`,
    );
  for (const [name, key, flags] of [
    ['openssl3-ec.p12', 'ec'],
    ['openssl3-rsa.p12', 'rsa'],
    ['openssl3-ed25519.p12', 'ed25519'],
    ['openssl1-rsa.p12', 'rsa', ' -legacy'],
    ['openssl-3des.p12', 'ec', ' -legacy -certpbe PBE-SHA1-3DES -keypbe PBE-SHA1-RC2-128 -macalg sha512'],
    ['openssl-no-mac.p12', 'ec', ' -nomac -certpbe NONE -keypbe AES-128-CBC'],
  ]) {
    store(name, key, flags);
    askKey(name);
  }
  store('openssl-empty-password.p12', 'ec', ' -legacy', '');
  store('openssl-umlauts.p12', 'ec', ' -keypbe PBE-SHA1-3DES', 'gehéim€');
  store('openssl-plain.p12', 'ec', ' -keypbe NONE -certpbe NONE -iter 1');
  openssl(`pkcs12 -export -nokeys -in issuers.crt -passout pass:${PASSWORD} -out openssl-no-keys.p12`);
  const out = `-passout pass:${KEY_PASSWORD} -out`;
  openssl(`pkcs8 -topk8 -in ec.key ${out} ec-pbes2.key`);
  openssl(`pkcs8 -topk8 -in rsa.key -v1 PBE-SHA1-3DES ${out} rsa-3des.key`);
  openssl(`pkcs8 -topk8 -in ec.key -v1 PBE-MD5-DES -provider legacy -provider default ${out} ec-des.key`);
  openssl(`ec -in ec.key -aes256 ${out} ec-sec1-aes.key`);
  openssl('ec -in ec.key -out ec-sec1.key');
  openssl('rsa -in rsa.key -traditional -out rsa-pkcs1.key');
  askTrust('openssl3-ec.p12', PASSWORD);
}

function keytoolStores() {
  const into = (file) =>
    `-keystore ${file} -storetype ${file.split('.')[1].replace('p12', 'pkcs12')} -storepass ${PASSWORD}`;
  const copy = (key, file, keyPassword = PASSWORD) => {
    const from = `-srckeystore openssl3-${key}.p12 -srcstorepass ${PASSWORD} -srcalias key`;
    keytool(
      `-importkeystore ${from} ${into(file).replaceAll(/-(?=keyst|store)/g, '-dest')} -destkeypass ${keyPassword}`,
    );
  };
  const trust = (file) => {
    for (const name of ['root', 'middle'])
      keytool(`-importcert -alias ${name} -file ${name}.crt ${into(file)}`);
  };
  const both = (stem, key, ending, keyPassword) => {
    copy(key, `${stem}.${ending}`, keyPassword);
    askKey(`${stem}.${ending}`, PASSWORD, keyPassword);
    trust(`${stem}-trust.${ending}`);
    askTrust(`${stem}-trust.${ending}`, PASSWORD);
  };
  both('keytool', 'rsa', 'jks', KEY_PASSWORD);
  askTrust('keytool-trust.jks');
  askTrust('keytool.jks');
  copy('ed25519', 'keytool-ed25519.jks');
  askKey('keytool-ed25519.jks');
  copy('ec', 'keytool.jceks');
  both('keytool17', 'ec', 'p12');
  // keytool 11 has the algorithms of 8 with more rounds, or since 11.0.12 those of 17.
  for (const name of ['certPbeIterationCount', 'keyPbeIterationCount', 'macIterationCount'])
    set(name, '1024');
  set('certProtectionAlgorithm', 'PBEWithSHA1AndRC2_40');
  set('keyProtectionAlgorithm', 'PBEWithSHA1AndDESede');
  set('macAlgorithm', 'HmacPBESHA1');
  both('keytool8', 'rsa', 'p12');
  for (const file of ['several.jks', 'several.p12']) {
    const add = (alias, flags) =>
      keytool(`-genkeypair -alias ${alias} -dname CN=${alias} ${flags} ${into(file)} -keypass ${PASSWORD}`);
    add('a-edwards', '-keyalg Ed25519 -validity 36500');
    add('old', '-keyalg EC -startdate 2001/01/01 -validity 1');
    for (const alias of ['broker', 'localhost', 'kafka', 'zoo'])
      add(alias, '-keyalg EC -startdate 2001/01/01 -validity 36500');
    for (const manager of ['SunX509', 'PKIX']) askKey(file, PASSWORD, PASSWORD, manager);
  }
  set('certProtectionAlgorithm', 'NONE');
  set('macAlgorithm', 'NONE');
  trust('no-password-trust.p12');
  askTrust('no-password-trust.p12');
}

function ourStores(pki) {
  pki.writeKeyStore('./ours.p12', pki.server());
  pki.writeTrustStore('./ours-trust.p12');
  askKey('ours.p12');
  askTrust('ours-trust.p12', PASSWORD);
  ask(['verify', 'ours.p12', 'ours-trust.p12', PASSWORD]);
}

function names(pki) {
  const text = (type, value, tag = TAG.utf8) => sequence(oid(type), element(tag, Buffer.from(value)));
  const cn = (value, tag) => text('2.5.4.3', value, tag);
  const name = (...parts) => sequence(...parts.map((part) => element(TAG.set, ...[part].flat())));
  const askName = (der) => {
    const certificate = der.toString('base64');
    ask(['name', certificate], ([subject, ...others]) =>
      answers.names.push({ certificate, subject, others }),
    );
  };
  const model = Der.parse(new X509Certificate(pki.client().chain[0]).raw);
  const bytesOf = (der) => der.items.map((item) => item.bytes);
  const texts = [
    'a,b+c"d\\e<f>g;h=i#j',
    '#x',
    '  x y  ',
    '   ',
    '',
    '\rx\r',
    'a\0b',
    'a\nb',
    'Zoë 世界 😀',
    'x\\ ',
  ];
  for (const subject of [
    ...texts.map((value) => name(cn(value))),
    name(...[3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 42].map((arc) => text(`2.5.4.${arc}`, 'DE', TAG.printable))),
    name(text('0.9.2342.19200300.100.1.25', 'org', TAG.ia5), text('0.9.2342.19200300.100.1.1', 'u')),
    name(cn('a'), text('1.2.840.113549.1.9.1', 'a@example.org', TAG.ia5)),
    name(text('2.5.4.10', 'o'), [cn('a'), text('2.5.4.11', 'b')]),
    name([text('2.5.4.11', 'longer'), cn('a')]),
    name(cn([0x5a, 0x6f, 0xeb], TAG.teletex)),
    name(cn([0, 0x5a, 0, 0xeb, 0x4e, 0x16], TAG.bmp)),
    name(
      cn([0, 0, 0, 0x5a], 0x1c),
      cn('123', 0x12),
      cn('v', 0x1a),
      cn('g', TAG.general),
      cn([1], TAG.integer),
    ),
    name(text('2.25.329800735698586629295641978511506172918', 'big')),
  ]) {
    askName(sequence(sequence(...bytesOf(model.at(0)).with(5, subject)), ...bytesOf(model).slice(1)));
  }
  const hosts = [
    'localhost',
    '*.example.org',
    '10.0.0.1',
    '::1',
    'fe80::',
    '2001:db8::a:1',
    'bücher.example',
  ];
  askName(new X509Certificate(pki.server(hosts, 'CN=a b,O=Example\\, Inc.,DC=org,C=DE').chain[0]).raw);
  const others = 'email:a@example.org,URI:spiffe://example.org/a,RID:1.2.3,IP:::ffff:1.2.3.4,DNS:A.example';
  askName(openssl(`req -x509 -key ec.key -subj /CN=others -addext subjectAltName=${others} -outform DER`));
}

function rules() {
  const subjects = ['CN=Duke,OU=ServiceUsers,O=Org,C=US', 'CN=a\\,b/c', 'OU=x,CN=Zoë', 'CN=a\rb'];
  for (const rule of String.raw`DEFAULT
RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U ,DEFAULT,
RULE:^CN=(.*?),OU=(.*?),O=(.*?),C=(.*?)$/$1@$2/
RULE:.*/x/
RULE:CN=(.*?)/<$1>/
RULE:(.*)/$1$2/
RULE:^(C)(.*)$/$11-$0-$01\$1\\\//
RULE:^CN=(?<user>[^,]+)(,.*)?$/@{user}$2/
RULE:^CN=(.*)\/(.*)$/$2/U
RULE:(?i)^cn=(\p{Alpha}+)[\p{Punct}].*$/$1/
RULE:(?s)^\QCN=\E(.*)$/$1/
RULE:^.*Zo\u00eb$//
RULE:^.*$/$1/
RULE:^.*$/a$/
RULE:(/x/
RULE:a/b
RULE:a/b/LU
default
DEFAULT DEFAULT
,,DEFAULT
`
    .replace('@{', '$' + '{')
    .split('\n')) {
    for (const subject of subjects) {
      ask(['map', rule, subject.replace('\r', '<CR>')], (answer) =>
        answers.rules.push([rule, subject, answer]),
      );
    }
  }
}

const pki = new Pki(createNodeEnv());
opensslStores();
keytoolStores();
ourStores(pki);
names(pki);
rules();
writeFileSync('questions', questions.map(({ words }) => `${words.join('\t')}\n`).join(''));
const program = fileURLToPath(new URL('MakeTlsStores.java', import.meta.url));
const opens = ['--add-exports', 'java.base/sun.security.tools.keytool=ALL-UNNAMED'];
execFileSync('java', [...opens, '-XX:TieredStopAtLevel=1', '-cp', jar, program, 'questions', 'answers']);
const lines = readFileSync('answers', 'utf8').split('\n');
for (const [index, { take }] of questions.entries()) take(JSON.parse(lines[index]));
for (const file of ['questions', 'answers', 'root.key', 'middle.key']) rmSync(file);
const tables = Object.entries(answers).map(
  ([table, rows]) => `"${table}": [\n${rows.map((row) => JSON.stringify(row)).join(',\n')}\n]`,
);
writeFileSync('java.json', `{\n${tables.join(',\n')}\n}\n`);
