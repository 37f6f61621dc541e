/** A temporary copy of a folder of this repository, as a user's project with seedraft installed. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ROOT } from '../mutants/root.ts';
import { runSeedraft } from './command.ts';

/** Makes zod importable in a folder that has no other packages. */
export function installZod(folder: string): void {
  mkdirSync(path.join(folder, 'node_modules'), { recursive: true });
  symlinkSync(path.join(ROOT, 'node_modules/zod'), path.join(folder, 'node_modules/zod'));
}

export class TempProject {
  readonly path = mkdtempSync(path.join(tmpdir(), 'seedraft-folder-'));

  /** `source` is relative to the repository root. */
  constructor(source: string) {
    cpSync(path.join(ROOT, source), this.path, { recursive: true });
    writeFileSync(path.join(this.path, 'package.json'), '{ "type": "module" }');
    // The devDependency `"seedraft": "file:."` makes the package importable from here.
    symlinkSync(path.join(ROOT, 'node_modules'), path.join(this.path, 'node_modules'));
  }

  async seedraft(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    const { code, stdout, stderr } = await runSeedraft({ cwd: this.path, env }, ...args);
    // On a slow host, progress on stderr would follow the JSON.
    const isJson = args.includes('--json') && stdout !== '';
    return { code, text: isJson ? stdout : stdout + stderr };
  }

  remove(): void {
    rmSync(this.path, { recursive: true });
  }
}
