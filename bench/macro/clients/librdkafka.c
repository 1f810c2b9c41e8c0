// The `produce` and `read` loads of turns.mjs with librdkafka, with the same input and output.
// usage: librdkafka BOOTSTRAP TOPIC produce|read BYTES RECORDS_IN_FLIGHT
#include <string.h>
#include <unistd.h>
#include "../librdkafka.h"

static const char *topic;
static long bytes, in_flight;
static double from_ms, cpu_from_ms;

static void start_meter(void) {
  from_ms = ms_of(CLOCK_MONOTONIC);
  cpu_from_ms = ms_of(CLOCK_PROCESS_CPUTIME_ID);
}

/** The caller flushes the line when the turn is over. */
static void print_figures(double records) {
  double took_ms = ms_of(CLOCK_MONOTONIC) - from_ms, cpu_ms = ms_of(CLOCK_PROCESS_CPUTIME_ID) - cpu_from_ms;
  printf("{\"recordsPerSecond\":%f,\"mbPerSecond\":%f,\"cpuMicrosPerRecord\":%f}\n", records * 1000 / took_ms,
         records * bytes / 1000 / took_ms, cpu_ms * 1000 / records);
}

static void delivered(rd_kafka_t *producer, const rd_kafka_message_t *record, void *opaque) {
  check(record->err);
  in_flight--;
}

static void produce(long max_in_flight) {
  rd_kafka_t *producer = create(RD_KAFKA_PRODUCER, (const char *[]){"acks", "all", NULL});
  rd_kafka_topic_t *handle = rd_kafka_topic_new(producer, topic, NULL);
  char key[32], *value = memset(malloc(bytes), 'x', bytes);
  for (long turn_ms, number = 0; scanf("%ld", &turn_ms) == 1; fflush(stdout)) {
    long first = number;
    for (start_meter(); ms_of(CLOCK_MONOTONIC) < from_ms + turn_ms; rd_kafka_poll(producer, 100)) {
      for (; in_flight < max_in_flight; in_flight++) {
        int length = sprintf(key, "key-%ld", number++);
        if (rd_kafka_produce(handle, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, value, bytes, key, length, NULL))
          check(rd_kafka_last_error());
      }
    }
    check(rd_kafka_flush(producer, 60000));
    print_figures(number - first);
  }
}

static void consume(void) {
  for (long records, turn = 0; scanf("%ld", &records) == 1; fflush(stdout)) {
    char group[64];
    sprintf(group, "bench-%d-%ld", getpid(), turn++);
    // By default, fetching pauses for a second whenever the queue is full.
    const char *settings[] = {"group.id",   group,  "auto.offset.reset",      "earliest",
                              "check.crcs", "true", "fetch.queue.backoff.ms", "10",       NULL};
    rd_kafka_t *consumer = create(RD_KAFKA_CONSUMER, settings);
    rd_kafka_poll_set_consumer(consumer);
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, topic, RD_KAFKA_PARTITION_UA);
    check(rd_kafka_subscribe(consumer, topics));
    rd_kafka_topic_partition_list_destroy(topics);
    long untimed = (records + 9) / 10;
    for (long count = 1; count <= records; count++) {
      rd_kafka_message_t *record = rd_kafka_consumer_poll(consumer, 60000);
      if (!record) fail("no record arrived for 60 s");
      check(record->err);
      rd_kafka_message_destroy(record);
      if (count == untimed) start_meter();
    }
    print_figures(records - untimed);
    check(rd_kafka_consumer_close(consumer));
    rd_kafka_destroy(consumer);
  }
}

int main(int count, char **args) {
  if (count != 6) fail("usage: librdkafka BOOTSTRAP TOPIC produce|read BYTES RECORDS_IN_FLIGHT");
  bootstrap = args[1];
  topic = args[2];
  bytes = atol(args[4]);
  if (strcmp(args[3], "produce") == 0) produce(atol(args[5]));
  else consume();
}
