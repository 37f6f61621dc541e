import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({ programs: { peer: program('./peer.js', { instances: 2 }) } });
