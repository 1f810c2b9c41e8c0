// LatencyProbe.java with librdkafka, with the same input and output.
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>
#include "../librdkafka.h"

enum { MAX_RECORDS = 500000, TIMEOUT_MS = 60000 };

static char topic[256];
static int partitions, per_second;
static double began_ms, latencies_ms[MAX_RECORDS];
static atomic_int sent, is_stopping, has_sent_all;

static void delivered(rd_kafka_t *producer, const rd_kafka_message_t *record, void *opaque) {
  check(record->err);
}

static double since_due_ms(int number) {
  return ms_of(CLOCK_MONOTONIC) - began_ms - number * 1e3 / per_second;
}

static void *send_records(void *producer) {
  static char value[1000];
  for (int number = 0; !is_stopping || since_due_ms(number) > 0; sent = ++number) {
    if (number == MAX_RECORDS) fail("the turn is too long");
    for (double late_ms; (late_ms = since_due_ms(number)) < 0;) usleep(-late_ms * 1e3);
    check(rd_kafka_producev(producer, RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_PARTITION(number % partitions),
                            RD_KAFKA_V_KEY(&number, sizeof number), RD_KAFKA_V_VALUE(value, sizeof value), RD_KAFKA_V_END));
    rd_kafka_poll(producer, 0);
  }
  check(rd_kafka_flush(producer, TIMEOUT_MS));
  has_sent_all = 1;
  return NULL;
}

static void *receive_records(void *consumer) {
  for (int number, received = 0; !has_sent_all || received < sent;) {
    if (since_due_ms(sent) > TIMEOUT_MS) fail("not all records have arrived");
    rd_kafka_message_t *record = rd_kafka_consumer_poll(consumer, 100);
    if (!record) continue;
    check(record->err);
    memcpy(&number, record->key, sizeof number);
    // By default, the producer is not idempotent, so a retry can repeat a record.
    if (latencies_ms[number] == 0) {
      latencies_ms[number] = since_due_ms(number);
      received++;
    }
    rd_kafka_message_destroy(record);
  }
  return NULL;
}

static rd_kafka_t *consumer_at_end(void) {
  // `assign` needs a group id. As in Java's probe, nothing is committed.
  const char *settings[] = {"group.id", "latency", "enable.auto.commit", "false", "log_level", "2", NULL};
  rd_kafka_t *consumer = create(RD_KAFKA_CONSUMER, settings);
  rd_kafka_topic_partition_list_t *ends = rd_kafka_topic_partition_list_new(partitions);
  for (int partition = 0; partition < partitions; partition++) {
    int64_t start, end;
    check(rd_kafka_query_watermark_offsets(consumer, topic, partition, &start, &end, TIMEOUT_MS));
    rd_kafka_topic_partition_list_add(ends, topic, partition)->offset = end;
  }
  check(rd_kafka_assign(consumer, ends));
  rd_kafka_topic_partition_list_destroy(ends);
  return consumer;
}

int main(void) {
  char servers[256];
  bootstrap = servers;
  setlinebuf(stdout);
  while (scanf("%255s %255s %d %d", servers, topic, &partitions, &per_second) == 4) {
    // Higher levels log each refused connection to the stopped broker.
    rd_kafka_t *producer = create(RD_KAFKA_PRODUCER, (const char *[]){"log_level", "2", NULL});
    rd_kafka_t *consumer = consumer_at_end();
    memset(latencies_ms, 0, sizeof latencies_ms);
    sent = is_stopping = has_sent_all = 0;
    began_ms = ms_of(CLOCK_MONOTONIC);
    pthread_t sender, receiver;
    if (pthread_create(&sender, NULL, send_records, producer) || pthread_create(&receiver, NULL, receive_records, consumer))
      fail("cannot start a thread");
    puts("[]");
    if (scanf("%*s") == EOF) fail("the input ended during a turn");
    is_stopping = 1;
    pthread_join(sender, NULL);
    pthread_join(receiver, NULL);
    rd_kafka_destroy(producer);
    check(rd_kafka_consumer_close(consumer));
    rd_kafka_destroy(consumer);
    for (int number = 0; number < sent; number++) printf("%c%.3f", number ? ',' : '[', latencies_ms[number]);
    puts("]");
  }
}
