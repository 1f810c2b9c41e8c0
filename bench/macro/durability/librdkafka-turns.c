// Runs a turn with a new client for each line of standard input:
// produce|commit BOOTSTRAP TOPIC RECORDS RECORDS_PER_SECOND
// `produce` sends keyed records, as fast as it can if RECORDS_PER_SECOND is 0, and prints their MB. `commit` consumes
// records, commits asynchronously after each, and prints RECORDS. Both then print the seconds from the first record
// until the last response.
#include <string.h>
#include <unistd.h>
#include "../librdkafka.h"

enum { RECORD_BYTES = 200, TIMEOUT_MS = 120000 };

static char topic[256];
static long confirmed;

static void print_figures(double amount, double from_ms) {
  printf("[%f,%f]\n", amount, (ms_of(CLOCK_MONOTONIC) - from_ms) / 1e3);
}

static void delivered(rd_kafka_t *producer, const rd_kafka_message_t *record, void *opaque) {
  check(record->err);
  confirmed++;
}

static void produce(long records, long per_second) {
  static char key[32], value[RECORD_BYTES];
  rd_kafka_t *producer = create(RD_KAFKA_PRODUCER, (const char *[]){NULL});
  rd_kafka_topic_t *handle = rd_kafka_topic_new(producer, topic, NULL);
  const struct rd_kafka_metadata *metadata;
  check(rd_kafka_metadata(producer, 0, handle, &metadata, TIMEOUT_MS));
  rd_kafka_metadata_destroy(metadata);
  double from_ms = ms_of(CLOCK_MONOTONIC);
  for (long number = 0; number < records; number++) {
    double early_ms = per_second == 0 ? 0 : from_ms + number * 1e3 / per_second - ms_of(CLOCK_MONOTONIC);
    if (early_ms > 0) usleep(early_ms * 1e3);
    int length = sprintf(key, "key-%ld", number);
    while (rd_kafka_produce(handle, RD_KAFKA_PARTITION_UA, 0, value, sizeof value, key, length, NULL)) {
      if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) check(rd_kafka_last_error());
      rd_kafka_poll(producer, 100);
    }
  }
  check(rd_kafka_flush(producer, TIMEOUT_MS));
  if (confirmed != records) fail("not all records were acknowledged");
  print_figures(records * RECORD_BYTES / 1e6, from_ms);
  rd_kafka_topic_destroy(handle);
  rd_kafka_destroy(producer);
}

static void committed(rd_kafka_t *consumer, rd_kafka_resp_err_t error, rd_kafka_topic_partition_list_t *offsets, void *opaque) {
  check(error);
  check(offsets->elems[0].err);
  confirmed++;
}

static rd_kafka_message_t *next_record(rd_kafka_t *consumer) {
  rd_kafka_message_t *record = rd_kafka_consumer_poll(consumer, TIMEOUT_MS);
  if (!record) fail("no record has arrived");
  check(record->err);
  return record;
}

/** The topic has one partition. */
static void commit_each(long records) {
  static int turns;
  char group[64];
  sprintf(group, "bench-%d-%d", getpid(), turns++);
  const char *settings[] = {"group.id", group, "auto.offset.reset", "earliest", "enable.auto.commit", "false", NULL};
  rd_kafka_t *consumer = create(RD_KAFKA_CONSUMER, settings);
  rd_kafka_poll_set_consumer(consumer);
  rd_kafka_queue_t *responses = rd_kafka_queue_new(consumer);
  rd_kafka_topic_partition_list_t *offsets = rd_kafka_topic_partition_list_new(1);
  rd_kafka_topic_partition_t *position = rd_kafka_topic_partition_list_add(offsets, topic, 0);
  check(rd_kafka_subscribe(consumer, offsets));
  rd_kafka_message_destroy(next_record(consumer));
  char *first_member = rd_kafka_memberid(consumer);
  double from_ms = ms_of(CLOCK_MONOTONIC);
  for (position->offset = 1; position->offset <= records; position->offset++) {
    if (position->offset > 1) rd_kafka_message_destroy(next_record(consumer));
    check(rd_kafka_commit_queue(consumer, offsets, responses, committed, NULL));
  }
  while (confirmed < records)
    if (rd_kafka_queue_poll_callback(responses, TIMEOUT_MS) == 0) fail("a commit got no response");
  char *last_member = rd_kafka_memberid(consumer);
  if (rd_kafka_assignment_lost(consumer) || strcmp(first_member, last_member) != 0) fail("the consumer lost its session");
  print_figures(records, from_ms);
  rd_kafka_mem_free(consumer, first_member);
  rd_kafka_mem_free(consumer, last_member);
  rd_kafka_topic_partition_list_destroy(offsets);
  rd_kafka_queue_destroy(responses);
  check(rd_kafka_consumer_close(consumer));
  rd_kafka_destroy(consumer);
}

int main(void) {
  char command[16], servers[256];
  bootstrap = servers;
  // The line is flushed when the client has closed.
  for (long records, per_second; scanf("%15s %255s %255s %ld %ld", command, servers, topic, &records, &per_second) == 5; fflush(stdout)) {
    confirmed = 0;
    if (strcmp(command, "produce") == 0) produce(records, per_second);
    else commit_each(records);
  }
}
