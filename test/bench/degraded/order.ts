/** Describes one run of the benchmark: which case to run, and on which system. */
import { etcd } from '../links/etcd.ts';
import { ours } from '../links/ours.ts';
import { type Site, type System, siteAt } from '../links/system.ts';

export interface Order {
  readonly name: string;
  /** The folder of a build of seedraft, or null for etcd. */
  readonly build: string | null;
  readonly folder: string;
  readonly firstPort: number;
  readonly hasProxies: boolean;
  /** The duration of the fault is multiplied by this. */
  readonly scale: number;
}

export const siteOf = ({ folder, firstPort, hasProxies }: Order): Site =>
  siteAt(folder, firstPort, hasProxies);

export const systemOf = (order: Order): System =>
  order.build === null ? etcd(siteOf(order)) : ours(siteOf(order), order.build);
