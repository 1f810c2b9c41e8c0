const avro = (name, ...fields) => JSON.stringify({ type: 'record', name, namespace: 'shop', fields });
const ID = { name: 'id', type: 'long' };
const PRICE = { name: 'price', type: 'shop.Money' };
const NOTE = { name: 'note', type: ['null', 'string'], default: null };
const proto = (body) => `syntax = "proto3";\npackage shop;\n${body}\n`;
const closed = (title, properties) =>
  JSON.stringify({ title, type: 'object', properties, additionalProperties: false });
const JSON_ORDER = { id: { type: 'integer' }, price: { $ref: 'money.json' } };

const FORMATS = [
  {
    type: 'AVRO',
    serde: 'avroSerde',
    reference: 'shop.Money',
    money: avro('Money', { name: 'cents', type: 'int' }),
    orders: [avro('Order', ID, PRICE), avro('Order', ID, PRICE, NOTE)],
  },
  {
    type: 'PROTOBUF',
    serde: 'protobufSerde',
    reference: 'money.proto',
    money: proto('message Money { int32 cents = 1; }'),
    orders: ['', 'string note = 3;'].map((note) =>
      proto(`import "money.proto";\nmessage Order { int64 id = 1; Money price = 2; ${note} }`),
    ),
  },
  {
    type: 'JSON',
    serde: 'jsonSchemaSerde',
    reference: 'money.json',
    money: closed('Money', { cents: { type: 'integer' } }),
    orders: [closed('Order', JSON_ORDER), closed('Order', { ...JSON_ORDER, note: { type: 'string' } })],
  },
];
const VALUES = [
  { id: 1, price: { cents: 150 } },
  { id: 2, price: { cents: 990 }, note: 'gift' },
];

/** Returns the records that the serdes wrote, and the responses to requests that read everything. */
export async function fillRegistry(entry, { bootstrapServers, schemaRegistryUrl: url }) {
  const { createProducer } = await entry('clients');
  const serdes = await entry('schema-registry');
  const registry = serdes.createSchemaRegistry({ url, timeoutMs: 60_000 });
  const request = async (method, path, body) => {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(url + path, { method, headers, body: JSON.stringify(body) });
    return { status: response.status, body: await response.json() };
  };
  const change = async (method, path, body) => {
    const response = await request(method, path, body);
    if (response.status !== 200) throw new Error(`${method} ${path}: ${JSON.stringify(response)}`);
    return response.body;
  };
  const records = [];
  for (const { type, serde, reference, money, orders } of FORMATS) {
    const topic = `orders-${type.toLowerCase()}`;
    const subject = `money-${type.toLowerCase()}`;
    await registry.register(subject, { type, schema: money });
    const references = [{ name: reference, subject, version: 1 }];
    for (const [index, schema] of orders.entries()) {
      const valueSerializer = serdes[serde](registry, { schema, references });
      const producer = createProducer({ bootstrapServers, valueSerializer });
      await producer.send({ topic, value: VALUES[index] });
      await producer.close();
    }
    records.push({ topic, serde, values: VALUES });
  }
  const register = (subject, name, more) =>
    change('POST', `/subjects/${subject}/versions`, { schema: avro(name, ID), ...more });
  await change('PUT', '/config', { compatibility: 'BACKWARD_TRANSITIVE' });
  await change('PUT', '/config/orders-avro-value', { compatibility: 'FULL' });
  await change('PUT', '/config/changing', { compatibility: 'NONE', normalize: true });
  await change('PUT', '/config/nickname', { alias: 'changing' });
  for (const name of ['First', 'Second', 'Third']) await register('changing', name);
  await change('DELETE', '/subjects/changing/versions/2');
  await register('same-id', 'First');
  await register(':.staging:orders-value', 'Staged');
  await register('described', 'Described', { metadata: { properties: { owner: 'billing' } } });
  await register('retired', 'Retired');
  await change('DELETE', '/subjects/retired');
  await register('frozen', 'Frozen');
  await change('PUT', '/mode/frozen', { mode: 'READONLY' });
  await change('PUT', '/mode/imported', { mode: 'IMPORT' });
  await register('imported', 'Imported', { id: 100, version: 7 });
  // A context with its own settings, in which an id and a reference mean other schemas than in the default one.
  await change('PUT', '/mode/:.eu:', { mode: 'IMPORT' });
  await register(':.eu:money-avro', 'Money', { id: 100, version: 1 });
  await change('PUT', '/mode/:.eu:', { mode: 'READWRITE' });
  await change('PUT', '/config/:.eu:', { compatibility: 'NONE' });
  await change('POST', '/contexts/.eu/subjects/bills/versions', {
    schema: avro('Bill', PRICE),
    references: [{ name: 'shop.Money', subject: 'money-avro', version: 1 }],
  });
  // The highest id belongs to no schema, and must not be assigned again.
  const { id: highestId } = await register('removed', 'Removed');
  await change('DELETE', '/subjects/removed');
  await change('DELETE', '/subjects/removed?permanent=true');

  const all = await change('GET', '/schemas?deleted=true&subjectPrefix=:*:');
  const subjects = new Set([...all.map(({ subject }) => subject), 'nickname', 'removed']);
  const paths = [
    ...['/subjects', '/subjects?deleted=true', '/contexts', '/config', '/mode', `/schemas/ids/${highestId}`],
    ...['/config/:.eu:', '/mode/:.eu:', '/contexts/.eu/subjects', '/contexts/.eu/schemas/ids/100'],
    ...[...subjects].flatMap((subject) => [
      `/subjects/${subject}/versions`,
      `/subjects/${subject}/versions?deleted=true`,
      `/config/${subject}`,
      `/mode/${subject}`,
    ]),
    ...all.flatMap(({ id, subject, version }) => [
      `/schemas/ids/${id}?subject=${subject}`,
      `/schemas/ids/${id}/versions?deleted=true`,
      `/subjects/${subject}/versions/${version}?deleted=true`,
      `/subjects/${subject}/versions/${version}/referencedby`,
    ]),
  ];
  const responses = {};
  for (const path of paths) responses[path] = await request('GET', path);
  return { records, responses, highestId };
}
