/** The real PostgreSQL on its default port, with its files on the machine's disk. */
import { existsSync } from 'node:fs';
import { PGlite, type PGliteOptions } from '@electric-sql/pglite';
import { PGLiteSocketServer } from '@electric-sql/pglite-socket';

/** Shared because it is slow to create: the compiled program, and the files of a new database. */
declare const GIVEN: PGliteOptions;

const { loadDataDir, ...program } = GIVEN;
const dataDir = '/data/postgres';
const isNew = !existsSync(`${dataDir}/PG_VERSION`);
const db = await PGlite.create({ ...program, dataDir, ...(isNew && { loadDataDir }) });
const server = new PGLiteSocketServer({ db, port: 5432, host: '0.0.0.0', maxConnections: 10 });
await server.start();
console.log('accepts connections');
