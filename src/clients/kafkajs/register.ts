/**
 * `node --import streamkeeper/kafkajs/register PROGRAM`: whoever imports or requires `kafkajs`, in the program or in a
 * package, gets `streamkeeper/kafkajs`.
 */
import { aliasModule } from '../../env/node/module-alias.ts';

aliasModule('kafkajs', import.meta.resolve('streamkeeper/kafkajs'));
