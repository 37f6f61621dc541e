import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: { app: program('./app.js') },
  client: './careless-client.js',
});
