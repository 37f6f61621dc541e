/**
 * Runs the database calls that steps.ts generates, on any version of classic-level, and prints
 * their results.
 */
const fs = require('node:fs');
const { ClassicLevel } = require('classic-level');

const BYTES = { keyEncoding: 'buffer' };
const bytesOf = (key) => Buffer.from(key);
const rangeOf = ({ reverse, limit, highWaterMarkBytes, ...bounds }) => ({
  ...BYTES,
  ...JSON.parse(JSON.stringify({ reverse, limit, highWaterMarkBytes })),
  ...Object.fromEntries(Object.entries(bounds).map(([name, key]) => [name, bytesOf(key)])),
});
const describe = (error) =>
  error && [error.name, error.code, error.message.replace(/\d{6}/, 'N'), describe(error.cause)];

/** Each function calls the database before its first await, so that steps can overlap. */
const CALLS = {
  put: ({ db }, { key, value, sync }) =>
    typeof key === 'string'
      ? db.put(key, value, { sync })
      : db.put(bytesOf(key), value, { ...BYTES, sync }),
  del: ({ db }, { key }) => db.del(bytesOf(key), BYTES),
  large: ({ db }, { key }) => db.put(bytesOf(key), 'x'.repeat(70_000), BYTES),
  sublevel: ({ db }, { key, value }) =>
    db.sublevel('x', { ...BYTES, valueEncoding: 'json' }).put(bytesOf(key), { value }),
  batch({ db }, { changes, isChained }) {
    const operations = changes.map((one) => ({ ...one, key: bytesOf(one.key), ...BYTES }));
    if (!isChained) return db.batch(operations);
    const batch = db.batch().put('dropped', 'x').clear();
    for (const { type, key, value } of operations) {
      if (type === 'put') batch.put(key, value, BYTES);
      else batch.del(key, BYTES);
    }
    return batch.write();
  },
  clear: ({ db, at }, { range }) => db.clear({ ...rangeOf(range), ...at }),
  compact: ({ db }) => db.compactRange('', '\uffff'),

  get: ({ db, at }, { key, valueEncoding }) =>
    db.get(bytesOf(key), { ...BYTES, valueEncoding, ...at }),
  getMany: ({ db, at }, { keys }) => db.getMany(keys.map(bytesOf), { ...BYTES, ...at }),
  has: ({ db, at }, { keys }) =>
    db.supports.has &&
    Promise.all([db.hasMany(keys.map(bytesOf), { ...BYTES, ...at }), db.has('b', at)]),
  getSync: ({ db, at }, { key }) =>
    db.supports.getSync &&
    db.getSync(key.map ? bytesOf(key) : key, { ...(key.map && BYTES), ...at }),
  all: ({ db, at }, { kind, range }) => db[kind]({ ...rangeOf(range), ...at }).all(),
  text: ({ db, at }) => db.keys(at).all(),

  async freeze(state) {
    await state.snapshot?.close();
    if (state.db.supports.explicitSnapshots) state.snapshot = state.db.snapshot();
  },
  async begin(state, { range }) {
    // Write a key first, since the real LevelDB addon aborts the process at a seek in an empty
    // database.
    await state.db.put('any', '');
    state.iterator = state.db.iterator(rangeOf(range));
  },
  next: ({ iterator }) => iterator.next(),
  nextv: ({ iterator }, { size }) => iterator.nextv(size),
  seek({ iterator }, { key }) {
    iterator.seek(bytesOf(key));
    return iterator.next();
  },

  overlap: (state, { reads, last }) => Promise.all([...reads, last].map((one) => call(state, one))),
  close: ({ db }) => db.close(),
  second: ({ location }) => new ClassicLevel(location).open(),
  async reopen(state, { between, options }) {
    await state.db.close();
    if (between !== undefined) await ClassicLevel[between](state.location);
    const isThere = fs.existsSync(state.location);
    await state.db.open(options);
    return isThere;
  },
  property: ({ db }, { name }) => db.getProperty(`leveldb.${name}`),
};

async function call(state, step) {
  state.at = step.isFrozen && state.snapshot ? { snapshot: state.snapshot } : {};
  try {
    return await CALLS[step.do](state, step);
  } catch (error) {
    return describe(error);
  }
}

function shown(_, value) {
  if (value?.type === 'Buffer') return `Buffer ${Buffer.from(value).toString('hex', 0, 20)}`;
  return typeof value === 'string' && value.length > 200 ? value.length : value;
}

async function main() {
  for (const [run, steps] of require('./steps.json').entries()) {
    const location = `./data/${run}/db`;
    const db = new ClassicLevel(location, { writeBufferSize: 1 });
    const state = { db, location };
    for (const step of [steps[0], { do: 'begin', range: {} }, ...steps.slice(1)]) {
      await db.open();
      console.log(run, step.do, JSON.stringify(await call(state, step), shown));
    }
    await db.open();
    console.log(run, JSON.stringify(await db.iterator(BYTES).all(), shown));
    await db.close();
  }
}
void main();
