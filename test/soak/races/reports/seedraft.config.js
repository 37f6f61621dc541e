import { defineConfig, postgres, program, redis } from 'seedraft/programs';

const { CASE, FIXED = '' } = process.env;
if (!CASE) throw new Error('Name a case, such as CASE=bugs/stock.');
const { schema, usesRedis, hosts } = await import(`./${CASE}.js`);

const programs = {};
if (schema) {
  programs.db = postgres({ setup: program('./scaffold/migrate.js', { env: { SCHEMA: schema } }) });
}
if (usesRedis) programs.cache = redis();
for (const ROLE of Object.keys(hosts)) {
  programs[ROLE] = program('./scaffold/host.js', { env: { CASE, FIXED, ROLE } });
}

export default defineConfig({ programs, client: `./${CASE}.js` });
