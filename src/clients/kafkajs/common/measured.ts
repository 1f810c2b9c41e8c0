import type { ConsumerMetrics } from '../../kafka/consumer/state/consumer-metrics.ts';
import type { ProducerMetricsSnapshot } from '../../kafka/producer/producer-metrics.ts';

/** The counts of the façade's clients, kept beside them: their own members are those of kafkajs. */
export const measuredProducers = new WeakMap<object, { metrics(): ProducerMetricsSnapshot }>();
export const measuredConsumers = new WeakMap<object, { metrics(): ConsumerMetrics }>();
