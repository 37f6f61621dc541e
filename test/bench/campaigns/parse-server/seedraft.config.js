import { defineConfig, postgres, program } from 'seedraft/programs';

export default defineConfig({
  programs: {
    db: postgres(),
    app: program('./server.js', { env: { DATABASE_URL: 'postgres://postgres@db/postgres' } }),
  },
  client: './client.js',
});
