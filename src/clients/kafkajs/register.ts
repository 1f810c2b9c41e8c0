/**
 * With `node --import streamkeeper/kafkajs/register PROGRAM`, every import or require of `kafkajs`, including
 * those in dependencies, loads `streamkeeper/kafkajs`.
 */
import { aliasModule } from '../../env/node/module-alias.ts';

aliasModule('kafkajs', import.meta.resolve('streamkeeper/kafkajs'));
