// Applies entries to a new machine, and prints what it counts beside the memory that it really takes.
// It reads one case from each line of its input, and needs --expose-gc.
import { createInterface } from 'node:readline';
import { getHeapSpaceStatistics } from 'node:v8';
import { decodeOrThrow, encode } from '#codec';
import { KvMachine } from '#kv';

const list = (length, item) => Array.from({ length }, (_, at) => item(at));
const texts = (count, salt) => list(count, (at) => `${salt}:${at}`);

/** Each kind returns a command from the number `n` and the drawn sizes. */
const KINDS = {
  put: (n, { name, size }) => ['put', 'plain', name(n), 'v'.repeat(size)],
  'put with a ttl': (n, { name }) => ['put', 'plain', name(n), n, { ttl: 1e9 + n }],
  'put in a new namespace': (n, { name }) => ['put', name(n), 'key', n],
  cas: (n, { name }) => ['cas', 'plain', name(n), ['absent'], { list: [n] }],
  increment: (n, { name }) => ['increment', 'counters', name(n), n],
  append: (n, { name, size }) => ['append', 'texts', name(n % 50), 'a'.repeat(size)],
  expire: (n, { name }) => ['expire', 'plain', name(n), 2e9 + n],
  persist: (n, { name }) => ['persist', 'plain', name(n)],
  delete: (n, { name }) => ['delete', 'plain', name(n)],
  deleteMany: (n, { name }) => ['deleteMany', 'blooms', [name(n)]],
  flush: (n, { name }) => ['flush', n === 0 ? 'plain' : name(n)],
  bloomReserve: (n, { name, bloom }) => ['bloomReserve', 'blooms', name(n), bloom],
  bloomAdd: (n, { name, size }) => ['bloomAdd', 'blooms', name(n), texts(1 + (size % 3), n)],
  bloomMerge: (n, { name }) => ['bloomMerge', 'blooms', name(n + 1e6), [name(n), name(n + 1)]],
  hllAdd: (n, { name, size }) => ['hllAdd', 'sketches', name(n % 60), texts(size % 200, n)],
  hllMerge: (n, { name }) => ['hllMerge', 'sketches', name(n + 1e6), [name(n % 60)]],
  ringSize: (n, { name, size }) => ['ringSize', 'rings', name(n), 1 + size, 'minimal'],
  ringAdd: (n, { name }) => ['ringAdd', 'rings', name(n % 100), `node ${n}`],
  ringRemove: (n, { name }) => ['ringRemove', 'rings', name(n % 100), `node ${n}`],
  ring: (n, { name }) => ['ring', 'rings', name(n % 100)],
  keys: (n) => ['keys', 'plain', 0, 1 + (n % 50)],
  scan: (n) => ['scan', 'plain', '', 1, String(n)],
};

function used() {
  gc();
  gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  // How much code V8 has compiled by now depends on the host's load.
  const code = getHeapSpaceStatistics()
    .filter(({ space_name }) => /code|trusted/.test(space_name))
    .reduce((sum, { space_used_size }) => sum + space_used_size, 0);
  return { heap: heapUsed - code, all: heapUsed - code + arrayBuffers };
}

function weigh({ entries, keyLength, size, bloom }) {
  const sizes = { name: (n) => String(n).padStart(keyLength, 'k'), size, bloom };
  const machine = new KvMachine();
  machine.setKeyIsolation(true);
  const before = used();
  let last = before;
  /** Decodes the commands as a member does. */
  function apply({ kind, count, isTransaction }, index) {
    const steps = list(count, (n) => KINDS[kind](n, sizes));
    const bytes = encode(isTransaction ? [['transact', [], steps]] : steps);
    const commands = decodeOrThrow(bytes);
    const needed = machine.neededBytesOf(commands, 0);
    const results = commands.map((command) => machine.apply(command, { index, time: 0 }));
    machine.nextDeadline();
    // The limits of the log cover the bytes of the request itself.
    return { results, reserved: Math.min(needed, machine.mostBytesOf(commands)) + bytes.length };
  }
  return entries.map((entry, at) => {
    const applied = apply(entry, at + 1);
    const added = used().all - last.all;
    applied.results = null;
    last = used();
    const taken = { heap: last.heap - before.heap, all: last.all - before.all };
    const counted = { heap: machine.heapBytes(), all: machine.size() };
    return { kind: entry.kind, reserved: applied.reserved, added, taken, counted };
  });
}

console.log(JSON.stringify(Object.keys(KINDS)));
for await (const line of createInterface({ input: process.stdin }))
  console.log(JSON.stringify(weigh(JSON.parse(line))));
