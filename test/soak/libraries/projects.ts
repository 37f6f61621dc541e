/** One small project for each library: what is installed, the service, and what its client does. */

export interface Project {
  readonly name: string;
  readonly packages: readonly string[];
  /** The service's source, or null for a seedraft cluster that speaks the Redis protocol. */
  readonly server: string | null;
  /** How many instances of the server to run. Default: 1. */
  readonly instances?: number;
  /** If true, the project must also replay deterministically under random faults. */
  readonly usesUdp?: boolean;
  /** The module's first lines, and an expression for the answer. */
  readonly client: readonly [setup: string, answer: string];
}

const FETCH = ['', "await (await fetch('http://server/')).text()"] as const;
const GRPC = `
const text = { requestSerialize: Buffer.from, requestDeserialize: String, responseSerialize: Buffer.from, responseDeserialize: String };
const greeter = { greet: { path: '/Greeter/Greet', requestStream: false, responseStream: false, ...text } };`;

export const PROJECTS: readonly Project[] = [
  {
    name: 'Fastify',
    packages: ['fastify@5.12.10'],
    server: `
      import fastify from 'fastify';
      const app = fastify({ logger: true });
      app.get('/', async () => 'hello');
      await app.listen({ port: 80, host: '0.0.0.0' });`,
    client: FETCH,
  },
  {
    name: 'addons',
    packages: [
      'argon2@0.45.2',
      'bcrypt@6.0.0',
      '@node-rs/argon2@2.2.2',
      '@node-rs/bcrypt@2.0.0',
      '@node-rs/jieba@2.0.3',
      'lz4-napi@2.10.0',
      'sharp@0.35.6',
      'snappy@7.4.4',
    ],
    // Printing the hashes makes the run depend on their salts.
    server: `
      import assert from 'node:assert';
      import http from 'node:http';
      import * as rustArgon2 from '@node-rs/argon2';
      import { Jieba } from '@node-rs/jieba';
      import * as rustBcrypt from '@node-rs/bcrypt';
      import argon2 from 'argon2';
      import bcrypt from 'bcrypt';
      import lz4 from 'lz4-napi';
      import sharp from 'sharp';
      import snappy from 'snappy';
      const hashes = await Promise.all([
        argon2.hash('a'), rustArgon2.hash('a'), bcrypt.hash('a', 4), rustBcrypt.hash('a', { cost: 4 }),
      ]);
      console.log(hashes, await rustBcrypt.genSalt(), await new Jieba().cutAsync('a b'));
      assert(await argon2.verify(hashes[1], 'a') && await bcrypt.compare('a', hashes[3]));
      await sharp({ create: { width: 8, height: 8, channels: 3, background: 'red' } }).toFile('a.webp');
      assert.equal((await sharp('a.webp').metadata()).format, 'webp');
      const packed = await lz4.compress(await snappy.compress('hello'));
      http.createServer(async (_, response) => response.end(await snappy.uncompress(await lz4.uncompress(packed)))).listen(80);`,
    client: FETCH,
  },
  {
    name: 'pools',
    packages: ['tinypool@2.2.0', 'workerpool@10.0.3'],
    server: `
      import fs from 'node:fs';
      import http from 'node:http';
      import Tinypool from 'tinypool';
      import workerpool from 'workerpool';
      fs.writeFileSync('task.js', "export default () => 'hel';");
      const [tiny, pool] = [new Tinypool({ filename: '/project/task.js' }), workerpool.pool()];
      http.createServer(async (_, response) => response.end(await tiny.run() + await pool.exec(() => 'lo'))).listen(80);`,
    client: FETCH,
  },
  {
    name: 'democracy',
    packages: ['democracy@3.1.3'],
    instances: 3,
    usesUdp: true,
    server: `
      import http from 'node:http';
      import { hostname } from 'node:os';
      import Democracy from 'democracy';
      const peers = [1, 2, 3].map((n) => 'server-' + n + ':5000');
      const node = new Democracy({ source: hostname() + ':5000', peers, interval: 300, timeout: 900 });
      const states = () => Object.values(node.nodes()).map(({ state }) => state).sort().join();
      http.createServer((_, response) => response.end(states() === 'citizen,citizen,leader' ? 'hello' : states())).listen(80);`,
    client: FETCH,
  },
  {
    name: 'node-discover',
    packages: ['node-discover@1.2.1'],
    instances: 3,
    usesUdp: true,
    // The client finds the elected server by its broadcasts.
    server: `
      import Discover from 'node-discover';
      const node = Discover({ helloInterval: 200, checkInterval: 400, nodeTimeout: 800, masterTimeout: 800 });
      node.on('promotion', () => node.advertise('hello')).on('demotion', () => node.advertise(null));`,
    client: [
      `import Discover from 'node-discover';
      const node = Discover({ client: true });`,
      'Object.values(node.nodes).filter(({ isMaster }) => isMaster).map(({ advertisement }) => advertisement).join()',
    ],
  },
  {
    name: 'multicast-dns',
    packages: ['multicast-dns@7.2.5'],
    usesUdp: true,
    server: `
      import multicastDns from 'multicast-dns';
      const dns = multicastDns();
      dns.on('query', ({ questions: [{ name }] }) => dns.respond([{ name, type: 'TXT', data: 'hello' }]));`,
    client: [
      `import { once } from 'node:events';
      import multicastDns from 'multicast-dns';
      const dns = multicastDns();`,
      `{
        dns.query('greeting.local', 'TXT');
        const [{ answers }] = await once(dns, 'response', { signal: AbortSignal.timeout(500) });
        return String(answers[0].data);
      }`,
    ],
  },
  {
    name: 'bittorrent-dht',
    packages: ['bittorrent-dht@11.0.12'],
    instances: 3,
    usesUdp: true,
    server: `
      import DHT from 'bittorrent-dht';
      new DHT({ bootstrap: ['server-1:6881'] }).listen(6881);`,
    client: [
      `import { promisify } from 'node:util';
      import DHT from 'bittorrent-dht';
      const [writer, reader] = [1, 2].map((n) => new DHT({ bootstrap: ['server-' + n + ':6881'] }));`,
      `{
        const key = await promisify(writer.put).call(writer, { v: Buffer.from('hello') });
        const { v } = await promisify(reader.get).call(reader, key, { cache: false });
        return Buffer.from(v).toString();
      }`,
    ],
  },
  {
    name: 'Hono',
    packages: ['hono@5.0.3', '@hono/node-server@2.1.13'],
    server: `
      import { serve } from '@hono/node-server';
      import { Hono } from 'hono';
      serve({ fetch: new Hono().get('/', (c) => c.text('hello')).fetch, port: 80 });`,
    client: FETCH,
  },
  {
    name: 'Koa',
    packages: ['koa@3.3.0'],
    server: `
      import Koa from 'koa';
      new Koa().use((context) => { context.body = 'hello'; }).listen(80);`,
    client: FETCH,
  },
  {
    name: 'axios',
    packages: ['axios@1.22.0'],
    server: `
      import { createServer } from 'node:http';
      createServer((_, response) => response.end('hello')).listen(80);`,
    client: [
      "import axios from 'axios';",
      "(await axios.get('http://server/', { timeout: 1000 })).data",
    ],
  },
  {
    name: 'node-redis',
    packages: ['redis@6.4.0'],
    server: null,
    client: [
      `
      import { createClient } from 'redis';
      const redis = createClient({ url: 'redis://server-1:6379' }).on('error', () => {});
      const connected = redis.connect();`,
      "(await connected, await redis.set('greeting', 'hello'), await redis.get('greeting'))",
    ],
  },
  {
    name: 'gRPC',
    packages: ['@grpc/grpc-js@1.14.7'],
    server: `
      import { Server, ServerCredentials } from '@grpc/grpc-js';${GRPC}
      const server = new Server();
      server.addService(greeter, { greet: (call, done) => done(null, 'hello') });
      server.bindAsync('0.0.0.0:80', ServerCredentials.createInsecure(), () => {});`,
    client: [
      `
      import { credentials, makeGenericClientConstructor } from '@grpc/grpc-js';${GRPC}
      const Greeter = makeGenericClientConstructor(greeter, 'Greeter');
      const client = new Greeter('server:80', credentials.createInsecure());`,
      `await new Promise((resolve, reject) => {
        client.greet('ann', (error, text) => (error === null ? resolve(text) : reject(error)));
      })`,
    ],
  },
  {
    name: 'NestJS',
    packages: [
      '@nestjs/core@12.7.0',
      '@nestjs/common@12.7.2',
      '@nestjs/platform-express@12.6.3',
      'reflect-metadata@0.2.2',
      'rxjs@7.8.2',
    ],
    // Decorators are written as its build would compile them.
    server: `
      import 'reflect-metadata';
      import { Controller, Get, Module } from '@nestjs/common';
      import { NestFactory } from '@nestjs/core';
      class Greeter { greet() { return 'hello'; } }
      Get()(Greeter.prototype, 'greet', Object.getOwnPropertyDescriptor(Greeter.prototype, 'greet'));
      Controller()(Greeter);
      class App {}
      Module({ controllers: [Greeter] })(App);
      await (await NestFactory.create(App)).listen(80);`,
    client: FETCH,
  },
];
