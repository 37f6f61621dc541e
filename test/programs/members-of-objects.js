// Prints the public members of Node's modules, classes and objects, on Node and in the simulator.
import { once } from 'node:events';
import { builtinModules } from 'node:module';

const load = (name) => process.getBuiltinModule(`node:${name}`);
const [fs, net, http, http2, threads] = ['fs', 'net', 'http', 'http2', 'worker_threads'].map(load);
const SYMBOLS = ['asyncDispose', 'asyncIterator', 'dispose', 'iterator', 'toPrimitive'];
const ROOTS = [null, Object.prototype, Function.prototype];
const members = {};
const isRefused = (value) => typeof value === 'function' && value.name === 'refuse';

function list(label, object) {
  // What the simulator refuses as a whole has no members.
  if ([object, object.constructor].some(isRefused)) return;
  const names = SYMBOLS.filter((name) => Symbol[name] in object).map((name) => `[${name}]`);
  for (let owner = object; !ROOTS.includes(owner); owner = Object.getPrototypeOf(owner)) {
    names.push(...Object.getOwnPropertyNames(owner));
  }
  members[label] = [...new Set(names)].filter(
    (name) => !/^_|^(arguments|caller|constructor|prototype)$/.test(name),
  );
}

const seen = new Set();
function listClasses(prefix, module) {
  for (const name of Object.getOwnPropertyNames(module).filter((key) => /^[A-Z]/.test(key))) {
    const prototype = module[name]?.prototype;
    if (prototype === undefined || seen.has(prototype)) continue;
    seen.add(prototype);
    list(prefix + name, prototype);
  }
}

for (const name of builtinModules.map((one) => one.replace(/^node:/, ''))) {
  if (/^_|^(domain|ffi|repl|sys|test)$/.test(name)) continue;
  list(name, load(name));
  listClasses(`${name}.`, load(name));
}
listClasses('', globalThis);

async function listening(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}
const tcp = await listening(net.createServer());
const web = await listening(http.createServer());
const web2 = await listening(http2.createServer());
const client = net.connect(tcp.address().port, '127.0.0.1');
const [accepted] = await once(tcp, 'connection');
const request = http.get(`http://127.0.0.1:${web.address().port}`);
const [incoming, response] = await once(web, 'request');
const session = http2.connect(`http://127.0.0.1:${web2.address().port}`);
const stream = session.request();
const [serverStream] = await once(web2, 'stream');
const file = import.meta.filename;
const ignore = () => {};

const objects = {
  'a client socket': client,
  'an accepted socket': accepted,
  'a TCP server': tcp,
  'an HTTP server': web,
  'an HTTP request': request,
  'an incoming request': incoming,
  'an HTTP response': response,
  'an HTTP agent': http.globalAgent,
  'an HTTP/2 server': web2,
  'an HTTP/2 session': session,
  'an HTTP/2 stream': stream,
  "an HTTP/2 server's session": serverStream.session,
  "an HTTP/2 server's stream": serverStream,
  'a UDP socket': load('dgram').createSocket('udp4'),
  'dns.Resolver': new (load('dns').Resolver)(),
  'dns/promises.Resolver': new (load('dns/promises').Resolver)(),
  'a file handle': await fs.promises.open(file),
  'fs.Stats': fs.statSync(file),
  'fs.BigIntStats': fs.statSync(file, { bigint: true }),
  'fs.StatFs': fs.statfsSync(file),
  'fs.Dirent': fs.readdirSync('.', { withFileTypes: true })[0],
  'fs.FSWatcher': fs.watch(file),
  'fs.StatWatcher': fs.watchFile(file, ignore),
  'worker_threads.Worker': new threads.Worker('', { eval: true }),
  'worker_threads.MessageChannel': new MessageChannel(),
  'worker_threads.BroadcastChannel': new BroadcastChannel('a'),
  'a timeout': setTimeout(ignore),
  'an immediate': setImmediate(ignore),
  'a hook': load('async_hooks').createHook({}),
  'a channel': load('diagnostics_channel').channel('a'),
  'a tracing channel': load('diagnostics_channel').tracingChannel('a'),
  'a monitor of the event loop': load('perf_hooks').monitorEventLoopDelay(),
  'module.Module': new (load('module'))(),
  'perf_hooks.PerformanceEntry': performance.mark('a'),
  'perf_hooks.PerformanceMark': performance.mark('a'),
  'perf_hooks.PerformanceMeasure': performance.measure('b'),
  'perf_hooks.Performance': performance,
  'performance.nodeTiming': performance.nodeTiming,
  'process.finalization': process.finalization,
  'process.report': process.report,
  'process.memoryUsage()': process.memoryUsage(),
  'process.resourceUsage()': process.resourceUsage(),
  'v8.getHeapStatistics()': load('v8').getHeapStatistics(),
  'v8.getHeapCodeStatistics()': load('v8').getHeapCodeStatistics(),
  'v8.promiseHooks': load('v8').promiseHooks,
  'v8.startupSnapshot': load('v8').startupSnapshot,
  'timers/promises.scheduler': load('timers/promises').scheduler,
  'import.meta': import.meta,
  'stream/web.CompressionStream': new CompressionStream('gzip'),
  'stream/web.DecompressionStream': new DecompressionStream('gzip'),
  'navigator.locks': navigator.locks,
  'crypto.subtle': crypto.subtle,
  'the global crypto': crypto,
  Atomics,
  WebAssembly,
  'Temporal.Now': Temporal.Now,
};
for (const [label, object] of Object.entries(objects)) list(label, object);
// No request is timed in the simulator, so there is no such entry.
delete members['perf_hooks.PerformanceResourceTiming'];
process.stdout.write(`${JSON.stringify(members)}\n`, () => process.exit());
