/**
 * Worker processes that run one test file after another, until they ask to be replaced. Node never
 * frees a module, so a worker that lived for the whole run would grow to many gigabytes.
 */
import { ForksPoolWorker, type PoolRunnerInitializer } from 'vitest/node';

const NAME = 'replaceable-forks';

class ReplaceableWorker extends ForksPoolWorker {
  override readonly name = NAME;
  #isReusable = true;

  override async start(): Promise<void> {
    await super.start();
    // The message comes from vitest.setup.ts.
    this.on('message', (message: { replaceWorker?: true }) => {
      if (message.replaceWorker) this.#isReusable = false;
    });
  }

  canReuse(): boolean {
    return this.#isReusable;
  }
}

export const replaceableForks: PoolRunnerInitializer = {
  name: NAME,
  createPoolWorker: (options) => new ReplaceableWorker(options),
};
