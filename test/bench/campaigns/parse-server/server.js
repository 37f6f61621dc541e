import { ParseServer } from 'parse-server';

await ParseServer.startApp({
  databaseURI: process.env.DATABASE_URL,
  appId: 'app',
  masterKey: 'only-for-tests',
  maintenanceKey: 'also-only-for-tests',
  serverURL: 'http://localhost/parse',
  port: 80,
  allowClientClassCreation: true,
  logsFolder: null,
  silent: true,
});
