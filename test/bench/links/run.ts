/** Runs the jobs for one system and one setting, and prints their results as JSON. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { MemberProcess } from '../../tools/members/process.ts';
import { etcd } from './etcd.ts';
import { type Job, Jobs, type Result } from './jobs.ts';
import { kernel, proxies, type Setting } from './networks.ts';
import { ours } from './ours.ts';
import { FOUNDERS, siteAt } from './system.ts';

export interface Order extends Setting {
  readonly system: 'ours' | 'etcd';
  readonly jobs: readonly Job[];
  readonly stateBytes: number;
  readonly usesKernel: boolean;
  readonly folder: string;
  readonly firstPort: number;
}

const order = JSON.parse(process.argv[2]!) as Order;
const { folder, firstPort, usesKernel } = order;

// The members are killed when this process exits.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
const site = siteAt(folder, firstPort, !usesKernel);
const members = new Map<number, MemberProcess>();
const network = usesKernel ? kernel(order) : await proxies(order, site);
const system = { ours, etcd }[order.system](site);
for (const id of FOUNDERS) members.set(id, system.process(id).start());

const jobs = new Jobs(system, site, network, members, order);
const results: Result[] = [];
for (const job of order.jobs) {
  results.push(await jobs.run(job));
  for (const [id, { output }] of members)
    writeFileSync(path.join(folder, `${job}-n${id}.log`), output);
}
await Promise.all([...members.values()].map((member) => member.end('SIGKILL')));
process.stdout.write(JSON.stringify(results), () => process.exit());
