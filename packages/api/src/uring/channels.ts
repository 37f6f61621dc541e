/**
 * The PubSub of uring: changes of keys, of the ring and of the members as messages. Keys and the
 * ring are watched in the replicated state, so every subscriber of one member gets every change
 * there once, in log order. Roles and members are those known to this member.
 */
import { type KvChange, type KvRelocation, type KvRing, watch } from '../../../kv/src/index.ts';
import type { MemberStatus } from '../../../wire/src/index.ts';
import type { Gateway } from '../gateway.ts';
import { jsonOf } from '../json-out.ts';
import { DEFAULT_NAMESPACE, RING_NAMESPACE } from '../namespace.ts';
import { numberOf, ROLES } from './status.ts';

export const CHANNELS = ['kv', 'mring', 'uring'] as const;
export type Channel = (typeof CHANNELS)[number];

/** Returns a function that ends the subscription. `push` must not throw. */
export function subscribe(
  gateway: Gateway,
  channel: Channel,
  push: (message: unknown) => void,
): () => void {
  switch (channel) {
    case 'kv':
      return watchKeys(gateway, DEFAULT_NAMESPACE, kvMessage, push);
    case 'mring':
      return watchKeys(gateway, RING_NAMESPACE, ringMessage, push);
    case 'uring':
      return watchMembers(gateway, push);
  }
}

/**
 * Publishes the changes of a namespace. If a snapshot replaces the state, or the member stays
 * behind the cluster, the subscriber gets `Lost`, and the watch starts again.
 */
function watchKeys(
  gateway: Gateway,
  namespace: string,
  describe: (change: KvChange) => unknown,
  push: (message: unknown) => void,
): () => void {
  let cancel: (() => void) | null = null;
  const begin = (): void => {
    const query = watch(namespace, '', { previous: true, conflicts: true });
    const notify = (_: number, change: unknown): void => {
      const message = describe(change as KvChange);
      if (message !== null) push(message);
    };
    const onLost = (): void => {
      push({ Lost: {} });
      begin();
    };
    cancel = gateway.watch(query, notify, onLost);
  };
  begin();
  return () => cancel?.();
}

/** uring's number for the key-value service. */
const scope = 0;

function kvMessage(change: KvChange): unknown {
  const { kind, key, wanted } = change;
  const now = jsonOf(change.item?.value ?? null);
  const old = jsonOf(change.previous?.value ?? null);
  switch (kind) {
    case 'put':
      return { Put: { scope, key, new: now, old } };
    case 'cas':
      return { Cas: { scope, key, new: now, old } };
    case 'conflict':
      return { CasConflict: { scope, key, new: jsonOf(wanted ?? null), conflict: now } };
    case 'delete':
    case 'expire':
      return { Delete: { scope, key, old } };
    case 'flush':
      return { Flush: { scope } };
    default:
      return null;
  }
}

function ringMessage({ item, ring }: KvChange): unknown {
  if (ring === undefined || item === null) return null;
  const { size, strategy, nodes } = item.value as KvRing;
  if (ring.change === 'sized') return { SetSize: { size, strategy } };
  const { node } = ring;
  const next = nodes.map(({ id, vnodes }) => ({ id, vnodes }));
  const body = { node, strategy, next, relocations: relocationsOf(ring.relocations) };
  return ring.change === 'added' ? { NodeAdded: body } : { NodeRemoved: body };
}

/** Format: `{source: {destinations: {destination: [vnodes]}}}`. */
function relocationsOf(relocations: readonly KvRelocation[]) {
  // A node may be called `__proto__`, which only a Map and Object.fromEntries treat as a normal
  // name.
  const body = new Map<string, { readonly destinations: Record<string, readonly number[]> }>();
  for (const { source, destination, vnodes } of relocations) {
    const before = Object.entries(body.get(source)?.destinations ?? {});
    body.set(source, { destinations: Object.fromEntries([...before, [destination, vnodes]]) });
  }
  return Object.fromEntries(body);
}

function watchMembers(gateway: Gateway, push: (message: unknown) => void): () => void {
  const observe = (role: MemberStatus['role']) => {
    const status = gateway.status();
    const members = new Set(status.configuration.members.map(numberOf));
    return { id: numberOf(status), role, members };
  };

  let before = observe(gateway.status().role);
  return gateway.onChange((role) => {
    const now = observe(role);
    if (now.role !== before.role) {
      const [prev_state, next_state] = [ROLES[before.role], ROLES[now.role]];
      push({ StateChange: { node: now.id, prev_state, next_state } });
    }

    for (const id of now.members) {
      if (!before.members.has(id)) push({ AddNode: { node: now.id, new_node: id } });
    }
    for (const id of before.members) {
      if (!now.members.has(id)) push({ RemoveNode: { node: now.id, old_node: id } });
    }
    before = now;
  });
}
