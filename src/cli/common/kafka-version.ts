/** The Apache Kafka version whose behavior, formats and defaults are implemented. */
export const KAFKA_VERSION = '3.9.2';
