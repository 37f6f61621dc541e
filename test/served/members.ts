/** Members of `createNode` on free ports, which stop with their test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createNode } from 'seedraft';
import { onTestFinished } from 'vitest';
import { freePort } from '../node/free-ports.ts';

export function temporaryFolder() {
  const folder = mkdtempSync(path.join(tmpdir(), 'served-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export const freeAddress = async () => `127.0.0.1:${await freePort()}`;

export async function startMember(options) {
  const node = await createNode({
    address: await freeAddress(),
    clientAddress: await freeAddress(),
    data: options.data ?? temporaryFolder(),
    log: () => {},
    ...options,
  });
  onTestFinished(() => node.stop());
  return node;
}

/** A class that breaks its contract: it throws on a command that it does not know. */
export class Counter {
  total = 0;
  apply([name, amount]) {
    if (name !== 'add') throw new Error(`no command ${name}`);
    this.total += amount;
    return this.total;
  }
  query() {
    return this.total;
  }
  *snapshot() {
    yield this.total;
  }
  restore([total]) {
    this.total = total;
  }
}
