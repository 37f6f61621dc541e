/** A `fetch` that reaches a MachineServer in virtual time, with delays and faults. */
import { setImmediate } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';

const delay = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

export class Network {
  isOffline = false;
  /** Whether the requests that name a stream reach another member. */
  isBalanced = false;
  /** Each request takes the first of these: 'lose request', 'lose answer' or 'repeat'. */
  faults = [];
  struck = new Set();
  /** The delays in ms, and the sizes of the parts of a stream. Both repeat. */
  delays = [1];
  sizes = [1e9];
  /** The bodies of all `POST /live`, and the text of all streams. */
  asked = [];
  received = '';
  streams = new Set();
  #turn = 0;

  constructor(server) {
    this.server = server;
    // Remove the jitter from the client's backoff, so that runs are repeatable.
    const random = vi.spyOn(Math, 'random').mockReturnValue(0.5);
    onTestFinished(() => random.mockRestore());
    vi.stubGlobal('fetch', (url, init) => this.#fetch(url, init));
  }

  async run(milliseconds, step = 5) {
    for (let passed = 0; passed < milliseconds; passed += step) {
      await vi.advanceTimersByTimeAsync(step);
      this.server.cluster.run(1);
      await setImmediate();
      for (const stream of this.streams) stream.forward();
    }
  }

  #next(values) {
    return values[this.#turn++ % values.length];
  }

  async #fetch(url, { body, headers, signal }) {
    const fault = this.isOffline ? 'offline' : this.faults.shift();
    if (fault) this.struck.add(fault);
    if (url === '/live') this.asked.push(JSON.parse(body));
    const sent = this.isBalanced ? body.replace('"stream":"', '$&other') : body;
    if (this.isBalanced && url !== '/live') headers.delete('accept');
    const send = () => this.server.connect(`POST ${url}`, sent, Object.fromEntries(headers));
    await delay(this.#next(this.delays));
    if (fault === 'offline' || fault === 'lose request') throw new TypeError('Failed to fetch');
    const first = fault === 'repeat' ? send() : null;
    const connection = send();
    while (Number.isNaN(connection.status)) await delay(1);
    await delay(this.#next(this.delays));
    first?.destroy();
    if (fault === 'lose answer' || signal.aborted) {
      connection.destroy();
      throw new TypeError('Failed to fetch');
    }
    const isStream = connection.headers['content-type'] === 'text/event-stream';
    const init = { status: connection.status, headers: connection.headers };
    return new Response(isStream ? this.#streamOf(connection, signal) : connection.text, init);
  }

  #streamOf(connection, signal) {
    let at = 0;
    const start = (controller) => {
      const stream = {
        isSilent: false,
        cut: () => {
          this.streams.delete(stream);
          connection.destroy();
          controller.error(new TypeError('network error'));
        },
        forward: () => {
          if (stream.isSilent) return;
          const part = connection.text.slice(at, at + this.#next(this.sizes));
          at += part.length;
          this.received += part;
          if (part !== '') controller.enqueue(Buffer.from(part));
          else if (connection.writableEnded) stream.cut();
        },
      };
      this.streams.add(stream);
      signal.addEventListener('abort', stream.cut);
    };
    return new ReadableStream({ start });
  }
}
