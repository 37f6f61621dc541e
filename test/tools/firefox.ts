/**
 * Drives one tab of Debian's firefox-esr through WebDriver BiDi, with real clicks and keys.
 * Playwright needs a patched Firefox, or commands that this release lacks.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { MemberProcess } from './members.ts';
import { until } from './until.ts';

/** WebDriver's code for this key. */
export const ENTER = '\uE007';

export class Firefox {
  /** The uncaught errors of all pages. */
  readonly errors = [];
  readonly #profile = mkdtempSync(path.join(tmpdir(), 'seedraft-firefox-'));
  readonly #pending = new Map();
  #process;
  #socket;
  #context;
  #lastId = 0;

  async start() {
    // Without DNS, Firefox cannot reach the services that it asks for updates.
    writeFileSync(path.join(this.#profile, 'user.js'), 'user_pref("network.dns.disabled", true);');
    const args = ['--headless', '--profile', this.#profile, '--remote-debugging-port=0'];
    this.#process = new MemberProcess({ file: 'firefox-esr', args, cwd: this.#profile }).start();
    this.#socket = new WebSocket(`${await this.#process.said(/ws:\/\/\S+(?=\n)/)}/session`);
    this.#socket.onmessage = ({ data }) => {
      const message = JSON.parse(data);
      if (message.params?.type === 'javascript') this.errors.push(message.params.text);
      this.#pending.get(message.id)?.(message);
    };
    await once(this.#socket, 'open');
    await this.#send('session.new', { capabilities: {} });
    await this.#send('session.subscribe', { events: ['log.entryAdded'] });
    ({ context: this.#context } = await this.#send('browsingContext.create', { type: 'tab' }));
  }

  async close() {
    this.#socket?.close();
    await this.#process.end('SIGTERM');
    rmSync(this.#profile, { recursive: true, force: true, maxRetries: 5 });
  }

  goto(url) {
    return this.#send('browsingContext.navigate', {
      context: this.#context,
      url,
      wait: 'complete',
    });
  }

  /** Returns the value of an expression, which must be a primitive. */
  async evaluate(expression) {
    return (await this.#evaluate(expression)).value;
  }

  textContent(selector) {
    return this.evaluate(`document.querySelector(${JSON.stringify(selector)})?.textContent ?? ''`);
  }

  /** Waits for an enabled element with this text, and clicks it. */
  async click(selector, { text = '', clicks = 1 } = {}) {
    const find = `{
      const found = [...document.querySelectorAll(${JSON.stringify(selector)})]
        .find((one) => !one.disabled && one.textContent.includes(${JSON.stringify(text)}));
      found?.scrollIntoView({ block: 'nearest' });
      found;
    }`;
    const sharedId = await until(selector, async () => (await this.#evaluate(find)).sharedId);
    const press = ['pointerDown', 'pointerUp'].map((type) => ({ type, button: 0 }));
    await this.#perform('pointer', [
      { type: 'pointerMove', x: 0, y: 0, origin: { type: 'element', element: { sharedId } } },
      ...Array.from({ length: clicks }, () => press).flat(),
    ]);
  }

  type(text) {
    const press = (value) => ['keyDown', 'keyUp'].map((type) => ({ type, value }));
    return this.#perform('key', [...text].flatMap(press));
  }

  /** Replaces the text of a field. */
  async fill(selector, text) {
    await this.click(selector);
    await this.evaluate('document.activeElement.select()');
    await this.type(text);
  }

  #perform(type, actions) {
    const sources = [{ type, id: type, actions }];
    return this.#send('input.performActions', { context: this.#context, actions: sources });
  }

  async #evaluate(expression) {
    const parameters = { expression, target: { context: this.#context }, awaitPromise: true };
    const { result, exceptionDetails } = await this.#send('script.evaluate', parameters);
    if (exceptionDetails) throw new Error(exceptionDetails.text);
    return result;
  }

  async #send(method, params) {
    const id = ++this.#lastId;
    const { promise, resolve } = Promise.withResolvers();
    this.#pending.set(id, resolve);
    this.#socket.send(JSON.stringify({ id, method, params }));
    const { result, error, message } = await promise;
    if (error) throw new Error(`${method}: ${error}: ${message}`);
    return result;
  }
}
