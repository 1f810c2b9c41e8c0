import { int, long, string } from '../../../base/config-keys/config-def.ts';
import { atLeast, oneOf } from '../../../base/config-keys/validators.ts';
import { metricsAddress } from './metrics-listener.ts';

/**
 * Streamkeeper's own keys, which Apache's broker ignores. DescribeConfigs lists them only if they are set.
 */
export const ownDefs = {
  'streamkeeper.login.max.connections': int(4096, {
    valid: atLeast(1),
    doc: 'Connections to secured listeners that have not logged in yet. Beyond it the slowest of the address with the most is closed.',
  }),
  'streamkeeper.login.timeout.ms': int(30_000, {
    valid: atLeast(1),
    doc: 'Time from connecting to a secured listener to the end of the TLS handshake and the SASL login.',
  }),
  'streamkeeper.metrics.listener': string('', {
    valid: { text: 'HOST:PORT', check: (_, { text }) => void (text && metricsAddress(text)) },
    doc: 'Where /metrics, /health and /ready are served over HTTP; nowhere when it is empty.',
  }),
  'streamkeeper.queued.max.response.bytes': long(33_554_432, {
    valid: atLeast(1024),
    doc: 'Memory for answers that their clients have not taken yet, over all connections.',
  }),
  'streamkeeper.slow.request.ms': int(5000, {
    valid: atLeast(-1),
    update: 'cluster-wide',
    doc: 'Requests that take this long, besides the wait that their clients ask for, are logged. -1 logs none.',
  }),
  'streamkeeper.transactions.v2': string('off', {
    valid: oneOf('off', 'served', 'on'),
    doc: 'Transaction protocol 2: served to who asks for it, or on, which has producers use it. No broker may be off while one is on.',
  }),
};
