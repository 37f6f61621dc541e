/**
 * Hosts of one network on this machine: a network namespace each, joined by an isolated bridge,
 * with packet filters between them. Needs root, `ip` and `nft`.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';

const TABLE = 'inet cuts';
const program = (name: string, ...args: string[]): string =>
  execFileSync(name, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

/** Returns why hosts cannot be created on this machine, or null if they can. */
export function whyNoHosts(): string | null {
  const name = `probe-${process.pid}`;
  try {
    program('ip', 'netns', 'add', name);
    program('ip', 'netns', 'exec', name, 'nft', 'list', 'ruleset');
    return null;
  } catch (error) {
    return `network namespaces cannot be made here (root, and Debian's iproute2 and nftables, are needed): ${(error as Error).message.split('\n')[0]}`;
  } finally {
    try {
      program('ip', 'netns', 'delete', name);
    } catch {
      // It was never created.
    }
  }
}

export class Hosts {
  readonly count: number;
  readonly #prefix = `sd${process.pid}`;
  readonly #children = new Set<ChildProcess>();
  /** Removes all processes and namespaces. May be called again. */
  readonly end = (): void => {
    for (const child of this.#children) child.kill('SIGKILL');
    for (let host = 0; host <= this.count; host += 1) {
      try {
        program('ip', 'netns', 'delete', this.#name(host));
      } catch {
        // It is gone already.
      }
    }
    process.off('exit', this.end);
  };

  /** Hosts are numbered from 1. */
  constructor(count: number) {
    this.count = count;
    process.once('exit', this.end);
    const bridge = this.#name(0);
    program('ip', 'netns', 'add', bridge);
    program('ip', '-n', bridge, 'link', 'add', 'bridge', 'type', 'bridge');
    program('ip', '-n', bridge, 'link', 'set', 'bridge', 'up');
    for (let host = 1; host <= count; host += 1) {
      const name = this.#name(host);
      const port = `port${host}`;
      program('ip', 'netns', 'add', name);
      program('ip', '-n', name, 'link', 'set', 'lo', 'up');
      program(
        'ip',
        '-n',
        name,
        'link',
        'add',
        'eth0',
        'type',
        'veth',
        'peer',
        port,
        'netns',
        bridge,
      );
      program('ip', '-n', name, 'address', 'add', `${this.address(host)}/24`, 'dev', 'eth0');
      program('ip', '-n', name, 'link', 'set', 'eth0', 'up');
      program('ip', '-n', bridge, 'link', 'set', port, 'master', 'bridge', 'up');
      const chain = '{ type filter hook input priority 0; }';
      this.#filter(host, `add table ${TABLE}; add chain ${TABLE} input ${chain}`);
    }
  }

  address(host: number): string {
    return `10.77.0.${host}`;
  }

  spawn(host: number, args: readonly string[], env: NodeJS.ProcessEnv = process.env): ChildProcess {
    const inside = ['netns', 'exec', this.#name(host), process.execPath, ...args];
    const child = spawn('ip', inside, { env, stdio: ['ignore', 'pipe', 'inherit'] });
    this.#children.add(child);
    child.once('exit', () => this.#children.delete(child));
    return child;
  }

  /** Silently drops packets from one host to the other. */
  cut(from: number, to: number): void {
    this.#filter(to, `add rule ${TABLE} input ip saddr ${this.address(from)} drop`);
  }

  heal(): void {
    for (let host = 1; host <= this.count; host += 1)
      this.#filter(host, `flush chain ${TABLE} input`);
  }

  #filter(host: number, rules: string): void {
    program('ip', 'netns', 'exec', this.#name(host), 'nft', rules);
  }

  #name(host: number): string {
    return `${this.#prefix}-${host}`;
  }
}
