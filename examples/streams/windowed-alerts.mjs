// Reports the users with three or more failed logins in one minute, once the minute is over.
// The key of a login is the user, and its value is `ok` or `failed`.
import { jsonSerde, stringSerde as text } from 'streamkeeper/clients';
import { topic, topology, tumbling } from 'streamkeeper/streams';

export const topics = {
  logins: topic('logins', { key: text, value: text }),
  alerts: topic('alerts', { key: text, value: jsonSerde() }),
};

export default topology((from) => {
  from
    .stream(topics.logins)
    .filter(({ key, value }) => key !== null && value === 'failed')
    .groupByKey()
    .windowedBy(tumbling({ sizeMs: 60_000, graceMs: 5_000 }))
    .emitOnClose()
    .count({ name: 'failures' })
    .toStream()
    .filter(({ value }) => value >= 3n)
    .map(({ key: { key, window }, value }) => ({
      key,
      value: { minute: new Date(window.start).toISOString(), failures: Number(value) },
    }))
    .to(topics.alerts);
});
