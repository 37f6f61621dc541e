/** A user's project on some platform, in a folder whose name has spaces. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { type Platform, type Started, tool } from './platform.ts';

export const BIN = 'node_modules/seedraft/packages/seedraft/bin/seedraft.js';
const TEXT_FILE = /\.(m?[jt]s|json|ya?ml|txt)$/;

export class Project {
  readonly folder: string;
  readonly platform: Platform;

  /** On the host, the project uses this checkout. Other platforms install its package. */
  constructor(folder: string, platform: Platform) {
    this.folder = folder;
    this.platform = platform;
    mkdirSync(folder);
    this.write('package.json', '{ "type": "module" }\n');
    const modules = path.join(ROOT, 'node_modules');
    if (platform.install !== undefined) platform.install(folder);
    else if (platform.npmFlags === null)
      symlinkSync(modules, this.path('node_modules'), 'junction');
    else {
      const { version } = JSON.parse(readFileSync(path.join(modules, 'zod/package.json'), 'utf8'));
      const tarball = tool(folder, 'npm', 'pack', '--silent', '--ignore-scripts', ROOT).trim();
      const flags = [...platform.npmFlags, '--ignore-scripts', '--prefer-offline', '--no-audit'];
      tool(folder, 'npm', 'install', ...flags, `./${tarball}`, `zod@${version}`);
    }
  }

  path(name: string): string {
    return path.join(this.folder, name);
  }

  read(name: string): string {
    return readFileSync(this.path(name), 'utf8');
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text);
  }

  /** Converts the text files of a folder as git does with `core.autocrlf`. */
  toCrlf(folder: string): void {
    for (const name of readdirSync(this.path(folder)).filter((one) => TEXT_FILE.test(one))) {
      const file = path.join(folder, name);
      this.write(file, this.read(file).replace(/\r?\n/g, '\r\n'));
    }
  }

  start(...words: string[]): Started {
    return this.platform.start(this.folder, [BIN, ...words]);
  }

  /** Runs seedraft, which must exit with `code`, and returns its output. */
  run(code: number, ...words: string[]): Promise<string> {
    return this.node(code, BIN, ...words);
  }

  async node(code: number, ...args: string[]): Promise<string> {
    const started = this.platform.start(this.folder, args);
    const exited = await started.exited;
    assert.equal(exited, code, `${args.join(' ')} has exited with ${exited}:\n${started.output}`);
    return started.output;
  }
}
