/** The rule that maps the images' variables to the keys of server.properties. */

/** Variables for the JVM, JMX and log4j. `KAFKA_OPTS` is not among them, because it names the JAAS file. */
export const JAVA_VARIABLE =
  /^(?:KAFKA_(?:HEAP_OPTS|JVM_PERFORMANCE_OPTS|GC_LOG_OPTS|JMX_.*|LOG4J_.*|TOOLS_LOG4J_LOGLEVEL)|JMX_PORT)$/;

/**
 * `KAFKA_NUM_PARTITIONS` and `KAFKA_CFG_NUM_PARTITIONS` are `num.partitions`; `__` is `_`, and `___` is `-`.
 * Undefined for a variable that is not a setting.
 */
export function brokerKeyOf(variable: string): string | undefined {
  const name = /^KAFKA_(?:CFG_)?(.+)$/.exec(variable)?.[1];
  if (name === undefined || name === 'OPTS') return undefined;
  return (
    name
      .toLowerCase()
      .replaceAll(/_{1,3}/g, (marks) => '._-'.charAt(marks.length - 1))
      // Files write these listener and mechanism names with single underscores.
      .replace(
        /^(listener\.name\.sasl)\.(ssl|plaintext)\.(?=(?:ssl|sasl|plain|scram|oauthbearer|connections|max)[.-])/,
        '$1_$2.',
      )
      .replace(/^(listener\.name\..+\.scram)\.sha\.(256|512)\./, '$1-sha-$2.')
      .replace(/^zookeeper\.client\.?cnxn\.?socket$/, 'zookeeper.clientCnxnSocket')
  );
}
