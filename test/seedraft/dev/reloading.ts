/** The reloads of `seedraft dev` in this process: a real member and folder, without a bundler. */
import { ReloadableApi } from '../../../packages/api/src/dev.ts';
import { decodeAnswer, encodeRequest } from '../../../packages/machine/src/index.ts';
import { DataFolder } from '../../../packages/seedraft/src/dev/data-folder.ts';
import { Reloader } from '../../../packages/seedraft/src/dev/reloader.ts';
import { createLogger } from '../../../packages/server/src/serve/log.ts';
import { nodeOptions } from '../../../packages/server/src/serve/node-options.ts';
import { mergeSettings } from '../../../packages/server/src/serve/settings.ts';

const logger = createLogger('dev', { 'log-level': 'error', 'log-format': 'json' }, { write() {} });

/** One run of `dev --data root`. `more` are further options of its member. */
export class Reloading {
  constructor(root, more = {}) {
    const data = new DataFolder(root);
    const flags = {
      data: data.current,
      bootstrap: 'true',
      cluster: 'dev',
      'peer-advertise': '127.0.0.1:0',
      'http-listen': 'off',
      // Allocating the default cache would cost a full garbage collection at each of many starts.
      'state-cache': '4MiB',
    };
    const { settings, given } = mergeSettings({ flags, environment: {}, file: null });
    const options = {
      ...nodeOptions(settings, given),
      peerListen: null,
      clientListen: null,
      ...more,
    };
    const api = new ReloadableApi({ access: () => 'admin', origins: [], warn() {} });
    this.data = data;
    this.reloader = new Reloader({ options, data, api, logger });
  }

  /** Returns the problem that the user would be shown, or null. */
  load(machine, choice) {
    return this.reloader.load({ create: machine, bundle: '' }, choice);
  }

  command(name, input) {
    return this.#ask({ type: 'Command', command: encodeRequest(name, input) });
  }

  query(name, input) {
    return this.#ask({ type: 'Query', mode: 'stale', query: encodeRequest(name, input) });
  }

  stop() {
    return this.reloader.stop();
  }

  async #ask(request) {
    const reply = await this.reloader.running.gateway.ask(request);
    if (reply.type !== 'Ok') throw new Error(JSON.stringify(reply));
    return decodeAnswer(reply.value);
  }
}
