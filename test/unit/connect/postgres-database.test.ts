// One file runs all groups, because the database takes seconds to start.
import { describe } from 'node:test';
import { useDatabase } from '../../support/connect/postgres-sink-bed.ts';
import { offsetTests } from './postgres-sink-task/offsets.ts';
import { replicaTests } from './postgres-sink-task/replica.ts';
import { rowTests } from './postgres-sink-task/rows.ts';
import { captureTests } from './postgres-source-database/capture.ts';
import { validationTests } from './postgres-source-database/validation.ts';

await useDatabase();

describe('the rows and tables of the PostgreSQL sink', rowTests);
describe('the stored offsets of the PostgreSQL sink', offsetTests);
describe('the PostgreSQL sink in replica mode', replicaTests);
describe('the validation of the PostgreSQL source', validationTests);
describe('the tables of the PostgreSQL source', captureTests);
