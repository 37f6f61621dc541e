/** A copy of a folder of this repository, in which a user runs `seedraft`. */
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { seedraft } from './command.ts';

const TOP = fileURLToPath(new URL('../..', import.meta.url));

export class OwnFolder {
  readonly path = mkdtempSync(path.join(tmpdir(), 'seedraft-folder-'));

  /** `source`: from the root of the repository. */
  constructor(source: string) {
    cpSync(path.join(TOP, source), this.path, { recursive: true });
    writeFileSync(path.join(this.path, 'package.json'), '{ "type": "module" }');
    symlinkSync(path.join(TOP, 'node_modules'), path.join(this.path, 'node_modules'));
  }

  async seedraft(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    const { code, stdout, stderr } = await seedraft({ cwd: this.path, env }, ...args);
    return { code, text: stdout + stderr };
  }

  remove(): void {
    rmSync(this.path, { recursive: true });
  }
}
