import { defineConfig, postgres, program } from 'seedraft/programs';

const env = { DATABASE_URL: 'postgres://postgres@db/postgres' };

export default defineConfig({
  programs: {
    db: postgres({ setup: program('./migrate.js', { env }) }),
    app: program('./server.js', { env }),
  },
  client: './client.js',
});
