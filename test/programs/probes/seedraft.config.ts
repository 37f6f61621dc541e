import { defineConfig, loadBalancer, program } from 'seedraft/programs';

export default defineConfig({
  programs: {
    app: program('./server.js', { instances: 2 }),
    db: program('./server.js', { spared: true }),
    front: loadBalancer('app'),
    proxy: loadBalancer('app', { port: 7, per: 'connection' }),
  },
  client: './client.js',
  sometimes: {
    'the date steps by 500 ms': ({ wallClockStep, clockDrift }) =>
      wallClockStep === 500 && clockDrift === 0,
  },
});
