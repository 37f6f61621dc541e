/** The host names under which a member's HTTP ports may be called. */

import { hostName } from '../../../api/src/origin.ts';
import { type Address, parseAddress } from '../../../node/src/net/address.ts';
import type { MemberOptions } from '../member-options.ts';

type Addresses = Pick<
  MemberOptions,
  'name' | 'peerListen' | 'clientListen' | 'httpListen' | 'apis' | 'advertise'
> & { readonly start: MemberOptions['start'] | null };

/** Returns the member's name, and the hosts of the addresses in its settings. */
export function hostNamesOf(settings: Addresses): string[] {
  const { name, peerListen, clientListen, httpListen, apis = [], advertise, start } = settings;
  const members = start?.how === 'bootstrap' ? start.members : [];
  const written = [
    advertise?.peer,
    advertise?.client,
    ...members.flatMap(({ peerAddress, clientAddress }) => [peerAddress, clientAddress]),
    ...(start?.how === 'join' ? start.endpoints : []),
  ];
  const addresses: readonly (Address | null | undefined)[] = [
    peerListen,
    clientListen,
    httpListen,
    ...apis.map(({ listen }) => listen),
    ...written.map((text) => parseAddress(text ?? '')),
  ];
  const hosts = [name, ...addresses.map((address) => address?.host)];
  return hosts.flatMap((host) => (host ? [hostName(host)] : []));
}
