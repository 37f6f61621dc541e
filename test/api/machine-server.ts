/**
 * The HTTP API of a machine on one in-memory member, with streams in place of sockets and with fake
 * timers. Requests use HTTP/1.0, so that no response is chunked.
 */
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { machineHttp } from '../../packages/api/src/machine/http.ts';
import { NO_SESSION, TableCluster } from '../replica/table-cluster.ts';
import { GatewayDouble, member } from './gateway-double.ts';

/** The server's end of a connection, which also parses the response. */
class Connection extends Duplex {
  #received = '';
  #isStalled = false;
  #resume = () => {};

  _read() {}

  _write(bytes, _, done) {
    this.#received += bytes;
    if (this.#isStalled) this.#resume = done;
    else done();
  }

  setTimeout(milliseconds) {
    this.timeout = milliseconds;
    return this;
  }

  /** The client reads nothing until the returned function is called. */
  stall() {
    this.#isStalled = true;
    return () => {
      this.#isStalled = false;
      this.#resume();
    };
  }

  /** NaN until the response begins. */
  get status() {
    return Number(this.#received.split(' ')[1]);
  }

  get headers() {
    const [, ...lines] = this.#received.split('\r\n\r\n')[0].split('\r\n');
    return Object.fromEntries(lines.map((line) => line.split(': ')));
  }

  get text() {
    return this.#received.split('\r\n\r\n')[1];
  }

  get json() {
    return JSON.parse(this.text);
  }

  /** The data of the server-sent events so far. */
  get events() {
    return [...this.text.matchAll(/^data: (.*)\n\n/gm)].map(([, data]) => JSON.parse(data));
  }
}

export class MachineServer {
  /** The roles of operators' tokens. A request without a token has the role of ''. */
  roles = new Map([['', 'write']]);
  /** The gateway gives these replies, or promises of them, before it asks the member again. */
  replies = [];

  constructor(definition, maxRequestBytes = 10_000) {
    vi.useFakeTimers({
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'],
    });
    this.cluster = new TableCluster(definition, { members: 1 });
    this.gateway = new GatewayDouble(
      (request) => this.replies.shift() ?? this.#askMember(request),
      [member(1, '')],
    );
    this.gateway.watch = (query, onChange, onLost) =>
      this.cluster.replica(1).watches.begin(query, { onChange, onLost }).cancel;
    this.dialect = machineHttp(this.cluster.member(1).machine, {
      gateway: this.gateway,
      limits: { maxRequestBytes, idle: 0, stall: 0 },
      gate: { admit: () => true },
      origins: [],
      access: (token) => this.roles.get(token) ?? 'none',
    });
    onTestFinished(async () => {
      this.dialect.close();
      await setImmediate();
      vi.useRealTimers();
    });
  }

  async #askMember(request) {
    const checked = await this.cluster.evaluation(1)?.authenticate(request.query);
    if (checked?.code) return { type: 'Refused', leader: 1, ...checked };
    const query = checked?.operation ?? request.query;
    return this.cluster.call(1, { ...NO_SESSION, ...request, query });
  }

  /** The number of live queries that the member runs. */
  get liveQueries() {
    return this.cluster.evaluation(1).live.size;
  }

  /** Advances the timers of the API, and lets the member and the streams finish their work. */
  async run(milliseconds = 0) {
    await vi.advanceTimersByTimeAsync(milliseconds);
    this.cluster.run(2);
    await setImmediate();
  }

  /**
   * Sends a request such as `GET /` on a new connection. A string is sent as the body unchanged.
   */
  async send(...request) {
    const connection = this.connect(...request);
    await this.run();
    return connection;
  }

  /** Like `send`, but the member does not run yet. */
  connect(line, input = '', headers = {}) {
    const body = typeof input === 'string' ? input : JSON.stringify(input);
    const fields = Object.entries({ 'content-length': Buffer.byteLength(body), ...headers });
    const connection = new Connection();
    this.dialect.accept(connection);
    connection.push(
      [`${line} HTTP/1.0`, ...fields.map((field) => field.join(': ')), '', body].join('\r\n'),
    );
    return connection;
  }
}

export const bearer = (token) => ({ authorization: `Bearer ${token}` });
export const refusal = (code) => ({ type: 'Refused', code, leader: 1 });
