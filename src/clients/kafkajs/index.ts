/** `streamkeeper/kafkajs`: a drop-in replacement for kafkajs 2.2.4, built on this package's clients. */
import * as everything from './kafkajs.ts';

export * from './kafkajs.ts';
/** kafkajs is CommonJS, so its exports are also available as the default export. */
export default everything;
