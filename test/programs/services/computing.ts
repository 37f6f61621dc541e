/** Work that Node does on other threads takes a drawn virtual time. */
import crypto from 'node:crypto';
import { promisify } from 'node:util';
import zlib from 'node:zlib';

const text = 'to be compressed '.repeat(10_000);
const digest = (bytes: Uint8Array): string => crypto.createHash('sha1').update(bytes).digest('hex');

console.log('scrypt', digest((await promisify(crypto.scrypt)('secret', 'salt', 32)) as Buffer));
console.log('gzip', (await promisify(zlib.gunzip)(await promisify(zlib.gzip)(text))).length);

const brotli = zlib.createBrotliCompress();
brotli.end(text);
let compressed = 0;
for await (const chunk of brotli) compressed += chunk.length;
console.log('brotli', compressed);

const stream = new Blob([text]).stream().pipeThrough(new CompressionStream('gzip'));
const inflated = stream.pipeThrough(new DecompressionStream('gzip'));
console.log('streams', (await new Response(inflated).text()) === text);

const key = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, [
  'sign',
  'verify',
]);
const how = { name: 'ECDSA', hash: 'SHA-256' };
const signature = await crypto.subtle.sign(how, key.privateKey, Buffer.from(text));
console.log('ecdsa', await crypto.subtle.verify(how, key.publicKey, signature, Buffer.from(text)));
console.log('key', digest(Buffer.from(await crypto.subtle.exportKey('raw', key.publicKey))));
const pair = await promisify(crypto.generateKeyPair)('ed25519');
const signed = crypto.sign(null, Buffer.from(text), pair.privateKey);
console.log(
  'ed25519',
  digest(signed),
  crypto.verify(null, Buffer.from(text), pair.publicKey, signed),
);
console.log(
  'random',
  crypto.randomUUID(),
  Math.random(),
  (await promisify(crypto.randomBytes)(4)).length,
);
const began = Date.now();
console.log('generated', new Function('return Date.now()')() - began, Date.now() - began);

for (const use of ['./missing.js', 'node:child_process'])
  try {
    const { spawn } = await import(use);
    spawn('ls');
  } catch (error) {
    console.log((error as Error).message);
  }
console.log('done');
