// What the load programs for librdkafka share. Each sets `bootstrap` and defines `delivered`.
#include <librdkafka/rdkafka.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static void delivered(rd_kafka_t *producer, const rd_kafka_message_t *record, void *opaque);

static const char *bootstrap;
static char reason[512];

static void fail(const char *message) {
  fprintf(stderr, "librdkafka: %s\n", message);
  exit(1);
}

static void check(rd_kafka_resp_err_t error) {
  if (error) fail(rd_kafka_err2str(error));
}

static double ms_of(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

/** `settings` has names and values in turn, and ends with NULL. */
static rd_kafka_t *create(rd_kafka_type_t type, const char **settings) {
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  if (rd_kafka_conf_set(conf, "bootstrap.servers", bootstrap, reason, sizeof reason)) fail(reason);
  for (; *settings; settings += 2)
    if (rd_kafka_conf_set(conf, settings[0], settings[1], reason, sizeof reason)) fail(reason);
  if (type == RD_KAFKA_PRODUCER) rd_kafka_conf_set_dr_msg_cb(conf, delivered);
  rd_kafka_t *client = rd_kafka_new(type, conf, reason, sizeof reason);
  if (!client) fail(reason);
  return client;
}
