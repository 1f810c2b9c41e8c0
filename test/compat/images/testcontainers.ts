/**
 * What the Kafka modules of Testcontainers do to a container: Java 2.0.5, Go 0.40.0, Python 4.15.0 and Node 12.2.0.
 * Each starts a shell that waits for a script, and copies the script in once it knows the mapped port. Here the
 * mapped port is the container's own.
 */

export interface StartSequence {
  readonly name: string;
  readonly env: Readonly<Record<string, string>>;
  readonly scriptPath: string;
  /** Runs the script. Without one, the script is executed. */
  readonly shell?: 'sh' | 'bash';
  readonly script: readonly string[];
  /** Node's module waits for the port only. */
  readonly readyLine?: RegExp;
  readonly port: number;
  /** Runs in the started container. */
  readonly afterStart?: readonly string[];
  /** The client logs in as {@link SCRAM_USER} over TLS, and the broker needs a store at {@link KEY_STORE}. */
  readonly isSecure?: boolean;
}

export const HOSTNAME = '3f2a9c1b7d5e';
export const KEY_STORE = '/etc/kafka/secrets/server.keystore.pfx';
export const SCRAM_USER = { name: 'app-user', password: 'userPassword', mechanism: 'SCRAM-SHA-512' };

const CLUSTER_ID = '4L6g3nShT-eMCtK--X86sw';
const PYTHON_CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qk';
const CONFLUENT = '/etc/confluent/docker';
const SCRIPT_PATH = '/tmp/testcontainers_start.sh';
const RUNNING = /Transitioning from RECOVERY to RUNNING/;
const STARTED = /\[KafkaServer id=\d+\] started/;

const COMMON = {
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
  KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: '9223372036854775807',
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
};
const TRANSACTIONS = {
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: '1',
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
};
const ON_9093 = {
  ...COMMON,
  KAFKA_BROKER_ID: '1',
  KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092',
};
const ZOOKEEPER = { KAFKA_ZOOKEEPER_CONNECT: 'localhost:2181' };

function withKraft(env: typeof COMMON & { KAFKA_LISTENERS: string }): Record<string, string> {
  return {
    ...env,
    KAFKA_NODE_ID: '1',
    KAFKA_PROCESS_ROLES: 'broker,controller',
    KAFKA_LISTENERS: `${env.KAFKA_LISTENERS},CONTROLLER://0.0.0.0:9094`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `${env.KAFKA_LISTENER_SECURITY_PROTOCOL_MAP},CONTROLLER:PLAINTEXT`,
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9094',
  };
}

const advertise = (listeners: string): string => `export KAFKA_ADVERTISED_LISTENERS=${listeners}`;
const ADVERTISED = `PLAINTEXT://localhost:9093,BROKER://${HOSTNAME}:9092`;
const SKIP_CHECKS = `echo '' > ${CONFLUENT}/ensure`;
const DROP_ZOOKEEPER = `sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' ${CONFLUENT}/configure`;
const appendFormat = (id: string, flags = ''): string =>
  `echo 'kafka-storage format --ignore-formatted -t ${id} -c /etc/kafka/kafka.properties${flags}' >> ${CONFLUENT}/configure`;
const startZooKeeper = (file: string): string[] => [
  `echo 'clientPort=2181' > ${file}`,
  `echo 'dataDir=/var/lib/zookeeper/data' >> ${file}`,
  `echo 'dataLogDir=/var/lib/zookeeper/log' >> ${file}`,
  `zookeeper-server-start ${file} &`,
];

function java(name: string, run: string): StartSequence {
  const listeners = { KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093' };
  return {
    name: `Java, ${name}`,
    env: { ...withKraft({ ...COMMON, ...listeners }), ...TRANSACTIONS, CLUSTER_ID },
    scriptPath: SCRIPT_PATH,
    script: [advertise(`PLAINTEXT://localhost:9092,BROKER://${HOSTNAME}:9093`), run],
    readyLine: RUNNING,
    port: 9092,
  };
}

function olderJava(mode: string, env: object, steps: readonly string[], readyLine: RegExp): StartSequence {
  const script = [advertise(ADVERTISED), ...steps, `${CONFLUENT}/run`];
  const name = `Java, containers.KafkaContainer, ${mode}`;
  return { name, env: { ...TRANSACTIONS, ...env }, scriptPath: SCRIPT_PATH, script, readyLine, port: 9093 };
}

function python(mode: string, env: object, steps: readonly string[], readyLine: RegExp): StartSequence {
  return {
    name: `Python, ${mode}`,
    env: { ...env, KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: '10000000' },
    scriptPath: '/tc-start.sh',
    shell: 'sh',
    script: [
      ...steps,
      advertise('PLAINTEXT://localhost:9093,BROKER://$(hostname -i):9092'),
      `. ${CONFLUENT}/bash-config`,
      `${CONFLUENT}/configure`,
      `${CONFLUENT}/launch`,
    ],
    readyLine,
    port: 9093,
  };
}

function node(mode: 'ZooKeeper' | 'KRaft', storePassword?: string): StartSequence {
  const { name, password, mechanism } = SCRAM_USER;
  const isSecure = storePassword !== undefined;
  const env = {
    ...ON_9093,
    KAFKA_ADVERTISED_LISTENERS: 'BROKER://localhost:9092',
    KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
    KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: 'false',
    ...(isSecure && {
      KAFKA_LISTENERS: `SECURE://0.0.0.0:9096,${ON_9093.KAFKA_LISTENERS}`,
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SECURE:SASL_SSL',
      KAFKA_SSL_PROTOCOL: 'TLSv1.2',
      KAFKA_SSL_KEYSTORE_LOCATION: KEY_STORE,
      KAFKA_SSL_KEYSTORE_PASSWORD: storePassword,
      KAFKA_SSL_KEYSTORE_TYPE: 'PKCS12',
      KAFKA_SASL_ENABLED_MECHANISMS: mechanism,
      [`KAFKA_LISTENER_NAME_SECURE_${mechanism}_SASL_JAAS_CONFIG`]:
        'org.apache.kafka.common.security.scram.ScramLoginModule required;',
    }),
  };
  const sequence = (steps: readonly string[]): Omit<StartSequence, 'env'> => ({
    name: `Node, ${mode}${isSecure ? ', SASL_SSL' : ''}`,
    scriptPath: SCRIPT_PATH,
    script: [
      advertise(isSecure ? `${ADVERTISED},SECURE://localhost:9096` : ADVERTISED),
      ...steps,
      `${CONFLUENT}/run`,
    ],
    port: isSecure ? 9096 : 9093,
    isSecure,
  });
  if (mode === 'KRaft') {
    const addUser = appendFormat(
      `"${CLUSTER_ID}"`,
      ` --add-scram "${mechanism}=[name=${name},password=${password}]"`,
    );
    return { ...sequence(isSecure ? [addUser] : []), env: { ...withKraft(env), CLUSTER_ID } };
  }
  const addUser = `kafka-configs --alter --zookeeper localhost:2181 --entity-type users --entity-name ${name} --add-config ${mechanism}=[password=${password}]`;
  return {
    ...sequence([SKIP_CHECKS, ...startZooKeeper('zookeeper.properties')]),
    env: { ...env, ...ZOOKEEPER },
    ...(isSecure && { afterStart: addUser.split(' ') }),
  };
}

const GO: StartSequence = {
  name: 'Go',
  env: {
    ...withKraft(ON_9093),
    ...TRANSACTIONS,
    KAFKA_REST_BOOTSTRAP_SERVERS: `${ON_9093.KAFKA_LISTENERS},CONTROLLER://0.0.0.0:9094`,
  },
  scriptPath: '/usr/sbin/testcontainers_start.sh',
  shell: 'bash',
  script: [
    `source ${CONFLUENT}/bash-config`,
    advertise(ADVERTISED),
    DROP_ZOOKEEPER,
    appendFormat('"$(kafka-storage random-uuid)"'),
    SKIP_CHECKS,
    `${CONFLUENT}/configure`,
    `${CONFLUENT}/launch`,
  ],
  readyLine: RUNNING,
  port: 9093,
};

export function startSequences(storePassword: string): StartSequence[] {
  return [
    java('kafka.KafkaContainer', '/etc/kafka/docker/run'),
    java('ConfluentKafkaContainer', `${CONFLUENT}/run`),
    olderJava(
      'ZooKeeper',
      { ...ON_9093, ...ZOOKEEPER },
      [SKIP_CHECKS, ...startZooKeeper('/tmp/zookeeper.properties')],
      STARTED,
    ),
    olderJava(
      'KRaft',
      { ...withKraft(ON_9093), CLUSTER_ID },
      [DROP_ZOOKEEPER, appendFormat(`"${CLUSTER_ID}"`)],
      RUNNING,
    ),
    GO,
    python(
      'ZooKeeper',
      ON_9093,
      [...startZooKeeper('zookeeper.properties'), "export KAFKA_ZOOKEEPER_CONNECT='localhost:2181'"],
      STARTED,
    ),
    python(
      'KRaft',
      { ...withKraft(ON_9093), CLUSTER_ID: PYTHON_CLUSTER_ID },
      [DROP_ZOOKEEPER, appendFormat(PYTHON_CLUSTER_ID)],
      /Kafka Server started/,
    ),
    node('ZooKeeper'),
    node('KRaft'),
    node('ZooKeeper', storePassword),
    node('KRaft', storePassword),
  ];
}
