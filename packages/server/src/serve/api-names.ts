/** The protocols of `--api`: those of the key-value store, and `http` for a user's machine. */
import { PROTOCOLS, type ProtocolName } from '../../../api/src/protocols.ts';

export type ApiName = ProtocolName | 'http';

export const API_NAMES = [...Object.keys(PROTOCOLS), 'http'] as readonly ApiName[];

export function isApiName(name: string): name is ApiName {
  return API_NAMES.includes(name as ApiName);
}

/** Returns why one of the protocols does not fit the member's machine, or null if all do. */
export function unfitApi(names: readonly string[], hasOwnMachine: boolean): string | null {
  const unfit = names.find((name) => (name === 'http') !== hasOwnMachine);
  if (unfit === undefined) return null;
  return hasOwnMachine
    ? `${unfit} works only with the built-in key-value store, and this cluster runs your own state machine: use http, or start the cluster without your state machine`
    : 'http works only with a state machine of your own: give one, or use a protocol of the key-value store, such as redis';
}
