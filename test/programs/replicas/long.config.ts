import { defineConfig, program } from 'seedraft/programs';
import config from './seedraft.config.ts';

const env = { PREFIX: 'older notes '.repeat(500) };

export default defineConfig({ ...config, programs: { relay: program('./relay.js', { env }) } });
