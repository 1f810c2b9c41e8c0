// The same operations on each kind of client. kafkajs is the reference for the facade.
const kafkajs = require('kafkajs');
const { createAdmin, createConsumer, createProducer } = require('streamkeeper/clients');
const facade = require('streamkeeper/kafkajs');

function withKafkajsApi({ Kafka, logLevel }, { bootstrapServers }, options) {
  const kafka = new Kafka({ brokers: bootstrapServers.split(','), logLevel: logLevel.NOTHING, ...options });
  return {
    async producer() {
      const producer = kafka.producer();
      await producer.connect();
      return {
        send: (value) => producer.send({ topic: 'orders', messages: [{ value }] }),
        close: () => producer.disconnect(),
      };
    },
    async sendInTransaction(value) {
      const producer = kafka.producer({ transactionalId: 'shop' });
      await producer.connect();
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'orders', messages: [{ value }] });
      await transaction.commit();
      await producer.disconnect();
    },
    async consume(onValue) {
      const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 });
      await consumer.connect();
      await consumer.subscribe({ topic: 'orders', fromBeginning: true });
      await consumer.run({ eachMessage: async ({ message }) => onValue(String(message.value)) });
      return { close: () => consumer.disconnect() };
    },
    async createTopic(topic) {
      const admin = kafka.admin();
      await admin.connect();
      await admin.createTopics({ topics: [{ topic }], waitForLeaders: false });
      await admin.disconnect();
    },
  };
}

function withNativeApi(create, options) {
  return {
    async producer() {
      const producer = create.producer(options);
      return { send: (value) => producer.send({ topic: 'orders', value }), close: () => producer.close() };
    },
    async sendInTransaction(value) {
      const producer = create.producer({ transactionalId: 'shop', ...options });
      await producer.initTransactions();
      await producer.transaction(() => producer.send({ topic: 'orders', value }));
      await producer.close();
    },
    async consume(onValue) {
      const consumer = create.consumer({ groupId: 'billing', autoOffsetReset: 'earliest', ...options });
      consumer.subscribe('orders');
      const running = consumer.run(({ value }) => onValue(String(value)));
      return { close: () => Promise.all([consumer.close(), running]) };
    },
    async createTopic(name) {
      const admin = create.admin(options);
      await admin.createTopics([{ name }]);
      await admin.close();
    },
  };
}

const native = { producer: createProducer, consumer: createConsumer, admin: createAdmin };

exports.CLIENTS = {
  kafkajs: (cluster, options) => withKafkajsApi(kafkajs, cluster, options),
  facade: (cluster, options) => withKafkajsApi(facade, cluster, options),
  native: ({ bootstrapServers }, options) => withNativeApi(native, { bootstrapServers, ...options }),
  'test kit': (cluster, options) => withNativeApi(cluster, options),
};
