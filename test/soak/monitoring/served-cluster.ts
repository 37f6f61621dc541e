/** Three members of `seedraft serve` with their monitoring ports, and a steady load of writes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Client, connect } from 'seedraft/client';
import { freePorts } from '../../node/free-ports.ts';
import { BIN } from '../../tools/command.ts';
import { isReady, MemberProcess, statusAt } from '../../tools/members/process.ts';
import { until } from '../../tools/until.ts';

export interface ServedOptions {
  readonly flags?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  /** For each member, the ms that `strace` adds to each sync of its disk. */
  readonly syncDelays?: readonly number[];
}

export interface Served {
  readonly process: MemberProcess;
  readonly http: string;
}

export class ServedCluster {
  readonly folder = mkdtempSync(path.join(tmpdir(), 'seedraft-monitoring-'));
  readonly members: Served[] = [];
  client!: Client;
  /** The number of writes that have succeeded, and of those that have failed. */
  readonly writes = { ok: 0, failed: 0 };
  #isStopped = false;

  /** Resolves when all members are ready. Every such cluster has the same name. */
  static async start({ flags = [], env, syncDelays = [] }: ServedOptions): Promise<ServedCluster> {
    const cluster = new ServedCluster();
    const first = await freePorts(9);
    const at = (id: number, kind: number): string => `127.0.0.1:${first + 3 * (id - 1) + kind}`;
    const ids = [1, 2, 3];
    const all = ids.map((id) => `${id}=${at(id, 0)}/${at(id, 1)}`).join();
    for (const id of ids) {
      const founding = ['--bootstrap', '--cluster', 'shop', '--id', `${id}`, '--members', all];
      const ports = ['--peer-listen', at(id, 0), '--client-listen', at(id, 1)];
      cluster.add([...founding, ...ports, ...flags], at(id, 2), env, syncDelays[id - 1]);
    }
    for (const { http, process } of cluster.members)
      await until(
        `${http} is ready`,
        () => isReady(http),
        () => process.output,
      );
    cluster.client = await connect({ endpoints: ids.map((id) => at(id, 1)), maxBatch: 1 });
    return cluster;
  }

  add(flags: readonly string[], http: string, env: NodeJS.ProcessEnv = {}, syncDelay = 0): void {
    const data = path.join(this.folder, `${this.members.length}`);
    const serve = [process.execPath, BIN, 'serve', '--data', data, '--http-listen', http, ...flags];
    // With -D the member is the child, and gets the signals.
    const strace = [
      'strace',
      '-D',
      '-f',
      '--seccomp-bpf',
      '-o',
      '/dev/null',
      '--trace=fsync,fdatasync',
    ];
    const delayed = [...strace, `--inject=fsync,fdatasync:delay_enter=${syncDelay}ms`, ...serve];
    const [file, ...args] = syncDelay > 0 ? delayed : serve;
    this.members.push({ http, process: new MemberProcess({ file: file!, args, env }).start() });
  }

  async followers(): Promise<Served[]> {
    const statuses = await Promise.all(this.members.map(({ http }) => statusAt(http)));
    return this.members.filter((_, at) => statuses[at]?.role === 'follower');
  }

  /** Each writer waits for its answer, and then for `gap` ms. */
  keepWriting(writers: number, gap: number): void {
    const write = async (key: string): Promise<void> => {
      while (!this.#isStopped) {
        const outcome = await this.client
          .kv()
          .put(key, 1)
          .then(
            () => 'ok' as const,
            () => 'failed' as const,
          );
        this.writes[outcome] += 1;
        await pause(gap);
      }
    };
    for (let writer = 0; writer < writers; writer += 1) void write(`key-${writer}`);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.client.close({ within: 0 });
    await Promise.all(this.members.map(({ process }) => process.end('SIGKILL')));
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
