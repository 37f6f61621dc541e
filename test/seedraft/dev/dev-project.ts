/** A copy of ./project under `seedraft dev`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect } from 'vitest';
import { BIN } from '../../tools/command.ts';
import { TempProject } from '../../tools/temp-project.ts';
import { until, waitFor } from '../../tools/until.ts';

export class DevProject extends TempProject {
  /** What it has printed since its start or the last edit. */
  output = '';

  constructor() {
    super('test/seedraft/dev/project');
  }

  async start(line) {
    this.output = '';
    this.child = spawn(process.execPath, [BIN, ...line.split(' ')], { cwd: this.path });
    this.exited = once(this.child, 'exit');
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.on('data', (text) => {
        this.output += text;
      });
    [, this.api, this.page] = await this.printed(/api +(\S+)\s+page +(\S+)\n/);
  }

  /** Returns the exit code. */
  async stop() {
    this.child.kill('SIGINT');
    return (await waitFor('the end of dev:', this.exited, () => this.output))[0];
  }

  printed(pattern) {
    return until(
      String(pattern),
      () => {
        expect(this.child.exitCode, this.output).toBeNull();
        return pattern.exec(this.output);
      },
      () => this.output,
    );
  }

  /** Replaces the file, as many editors do. */
  write(name, text) {
    const file = path.join(this.path, name);
    writeFileSync(`${file}~`, text);
    this.output = '';
    renameSync(`${file}~`, file);
  }

  edit(before, after, name = 'machine.ts') {
    const text = readFileSync(path.join(this.path, name), 'utf8');
    expect(text).toContain(before);
    this.write(name, text.replace(before, after));
  }

  /** Edits machine.ts, and waits for the output. */
  save(before, after, pattern = /loaded machine/) {
    this.edit(before, after);
    return this.printed(pattern);
  }

  /** Types a choice, and waits for the reload. */
  choose(choice) {
    this.output = '';
    this.child.stdin.write(`${choice}\n`);
    return this.printed(/loaded machine/);
  }
}
