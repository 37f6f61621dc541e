/**
 * Runs the whole search for races in this thread. The service and the client are functions of the
 * test on simulated machines, and the database is a Map that speaks the protocol of Redis.
 */
import { program, redis } from 'seedraft/programs';
import { drive, Program, ProgramsSystem } from '../../../packages/programs/src/index.ts';
import { frame, framesOf } from '../../../packages/programs/src/servers/frames.ts';
import { defineScenario, Run, scenarioToPlan } from '../../../sim/src/index.ts';

const bulk = (text) => `$${Buffer.byteLength(text)}\r\n${text}\r\n`;

/**
 * Returns a function that joins the segments of one message after another, and passes their lines
 * on. A command of Redis announces its length, its reply has two lines, and HTTP has three.
 */
function messageReader(onMessage) {
  let text = '';
  return (bytes) => {
    text += bytes;
    const lines = text.split('\r\n').slice(0, -1);
    if (lines.length !== (text[0] === '*' ? 1 + 2 * Number(text[1]) : text[0] === '$' ? 2 : 3))
      return;
    text = '';
    onMessage(lines);
  };
}

/** Takes the place of a real server's driver. */
class MemoryRedis {
  /** How often it has started with its initial data. */
  starts = 0;
  /** While this is true, it does not answer the search. */
  isLocked = false;
  #initial;
  #keys;
  #readers = new Map();
  #replies = [];

  constructor(initial) {
    this.#initial = initial;
  }

  exchange(request) {
    for (const { type, id, bytes } of framesOf(request)) {
      if (type === 'reset') {
        this.starts += 1;
        this.#keys = new Map(Object.entries(this.#initial));
      }
      if (type === 'open')
        this.#readers.set(
          id,
          messageReader((lines) => this.#answer(id, lines)),
        );
      if (type === 'data') this.#readers.get(id)(bytes);
    }
    return Buffer.concat(this.#replies.splice(0));
  }

  #answer(id, lines) {
    const [, ...words] = lines.filter((_, at) => at % 2 === 0);
    if (this.isLocked && words[0] === 'EVAL') return;
    const reply = bulk(JSON.stringify(this.#execute(...words) ?? null));
    this.#replies.push(frame('data', id, Buffer.from(reply)));
  }

  #execute(name, key, text, saved) {
    const keys = this.#keys;
    const old = keys.get(key);
    // The only scripts are those with which the search restores keys, and reads them all.
    if (name === 'EVAL') {
      for (const [, one, , value] of JSON.parse(saved ?? '[]')) {
        if (value === undefined) keys.delete(one);
        else keys.set(one, value);
      }
      return [0, [...keys].map(([one, value]) => ['0', one, 'string', -1, value, value])];
    }
    if (name === 'GETDEL') keys.delete(key);
    if (name === 'DEL') return keys.delete(key);
    if (name === 'INCRBY') return keys.set(key, (old ?? 0) + Number(text)).get(key);
    if (name === 'SET' || (name === 'SETNX' && old === undefined)) keys.set(key, JSON.parse(text));
    return old;
  }
}

/** Returns a function that sends a text to a server, and resolves with the lines of its answer. */
function connectionPool(require, host, port) {
  const idle = new Set();
  return (text) =>
    new Promise((resolve, reject) => {
      const [socket = require('node:net').connect({ host, port })] = idle;
      idle.delete(socket);
      const fail = () => {
        idle.delete(socket);
        reject(new Error('socket hang up'));
      };
      const read = messageReader((lines) => {
        idle.add(socket);
        resolve(lines);
      });
      for (const event of ['data', 'error', 'close']) socket.removeAllListeners(event);
      socket.on('data', read).on('error', fail).on('close', fail).write(text);
    });
}

const post = (route, user) => `POST /${route} HTTP/1.1\r\n\r\n${user}\r\n`;

function serve(require, routes, { worker, providerHost = 'provider' } = {}) {
  const provider = connectionPool(require, providerHost, 80);
  const send = connectionPool(require, 'db', 6379);
  const command =
    (name) =>
    async (key, ...values) => {
      const words = [name, key, ...values.map((value) => JSON.stringify(value))];
      return JSON.parse((await send(`*${words.length}\r\n${words.map(bulk).join('')}`))[1]);
    };
  const db = {
    get: command('GET'),
    set: command('SET'),
    /** Resolves with the value that was there, or null. */
    setIfNew: command('SETNX'),
    add: command('INCRBY'),
    delete: command('DEL'),
    take: command('GETDEL'),
  };
  const tools = {
    sleep: require('node:timers/promises').setTimeout,
    call: (body, route = 'pay') => provider(post(route, JSON.stringify(body))),
    exit: () => require('node:process').exit(0),
    crash: (message) => new Promise(() => void Promise.reject(new Error(message))),
  };
  void worker?.(db, tools);
  const answer = async (socket, [requestLine, , user]) => {
    const [, route] = /\/(\w+)/.exec(requestLine);
    const result = await routes[route](db, user, tools).catch(() => FAILED);
    socket.write(
      `HTTP/1.1 ${result?.status ?? 200} \r\n\r\n${JSON.stringify(result?.body) ?? ''}\r\n`,
    );
  };
  require('node:net')
    .createServer((socket) =>
      socket
        .on('error', () => {})
        .on(
          'data',
          messageReader((lines) => void answer(socket, lines)),
        ),
    )
    .listen(80);
}

function runClient(require, { began, operation }, client) {
  const send = connectionPool(require, 'shop', 80);
  const iterate = (iteration) => {
    const request = (route, user = `${iteration.client}-${iteration.iteration}`) =>
      send(post(route, user));
    const step = (route, user) => operation(route, () => request(route, user));
    return client({ ...iteration, operation, request, step });
  };
  began({ default: iterate });
}

class FunctionProgram extends Program {
  constructor(run) {
    super('');
    this.start = (values) => ({ exports: {}, loaded: (async () => run(values))() });
  }
}

const PROVIDER = { async pay() {}, async beat() {}, slow: (_db, _user, { sleep }) => sleep(1500) };

export const REFUSED = { status: 409 };
export const FAILED = { status: 500 };

/**
 * A route gets the database, the name of the user and some tools, and may return a status and a
 * body. By default, the client sends each route as a step. `races` are the options of the config,
 * and `only` selects one race, as the plan of a saved finding does. A `worker` runs in the service
 * from its start.
 */
export async function searchInMemory(routes, options = {}) {
  const sendAll = async ({ step }) => {
    for (const route of Object.keys(routes)) await step(route);
  };
  const { client = sendAll, data = {}, races, only = 'all', isLocked = false } = options;
  const database = Object.assign(new MemoryRedis(data), { isLocked });
  const loaded = {
    config: {
      programs: {
        db: redis(),
        shop: program('shop'),
        provider: program('provider'),
        ...options.programs,
      },
      client: 'client',
      races,
      ...options.config,
    },
    programs: new Map([
      ['shop', new FunctionProgram(({ require }) => serve(require, routes, options))],
      ['provider', new FunctionProgram(({ require }) => serve(require, PROVIDER))],
      [
        'client',
        new FunctionProgram(
          ({ require, SEEDRAFT }) => client && runClient(require, SEEDRAFT, client),
        ),
      ],
    ]),
    servers: { get: () => database },
  };
  const scenario = defineScenario({ name: 'races', workload: { clients: 2, for: '1s' } });
  const plan = { ...scenarioToPlan(scenario, '1'), races: only, raceStep: options.step };
  const progress = [];
  const system = new ProgramsSystem(plan, loaded, { onProgress: (text) => progress.push(text) });
  const run = new Run(plan, {}, () => system);
  const result = await drive(system.world, () => run.step()).finally(() => system.races.stop());
  return { ...result, progress, restarts: database.starts - 1 };
}
