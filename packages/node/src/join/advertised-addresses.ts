/**
 * Checks and compares members' addresses in the settings and in the log. Some addresses, such as
 * 0.0.0.0 and 127.0.0.1, refer to a different machine depending on who dials them.
 */
import type { Configuration, Member, MemberId } from '../../../core/src/index.ts';
import { formatAddress, isLoopback, isWildcard, parseAddress } from '../net/address.ts';
import type { FirstMember, NodeOptions } from '../settings/options.ts';
import type { Facts } from './moved-members.ts';

type AddressOptions = Pick<NodeOptions, 'advertise' | 'peerListen' | 'clientListen' | 'start'>;

/**
 * Checks that other members can use a new member's addresses. Returns an error message, or null.
 */
export function validateNewMember({ advertise, ...options }: AddressOptions): string | null {
  const members = options.start.how === 'bootstrap' ? options.start.members : [];
  for (const { id, peerAddress, clientAddress } of members) {
    if (typeof peerAddress === 'string' && typeof clientAddress === 'string') continue;
    return `An address of member ${id} is missing or not a string. Write it as 'host:port'.`;
  }

  const first = firstMemberOf(options);
  const format = (listen: NodeOptions['peerListen']) =>
    listen === null ? '' : formatAddress(listen);
  const peer = first?.peerAddress ?? advertise?.peer ?? format(options.peerListen);
  const client = first?.clientAddress ?? advertise?.client ?? format(options.clientListen);
  const wildcard = [peer, client].find(isWildcard);
  if (wildcard === undefined) return null;
  return (
    `Other members and clients could not reach this member at ${wildcard}: that is a wildcard address. ` +
    'Give a HOST:PORT that they can use: in --peer-advertise for members, and in --client-advertise for clients.'
  );
}

function firstMemberOf({ start }: Pick<NodeOptions, 'start'>): FirstMember | undefined {
  return start.how === 'bootstrap' ? start.members.find(({ id }) => id === start.id) : undefined;
}

/**
 * The peer addresses given in the settings. The log's may be outdated if all members have moved.
 */
export function addressesOf({ start, peers = [] }: NodeOptions): ReadonlyMap<MemberId, string> {
  const first = start.how === 'bootstrap' ? start.members : [];
  return new Map([
    ...first.map(({ id, peerAddress }) => [id, peerAddress] as const),
    ...peers.map(({ id, address }) => [id, address] as const),
  ]);
}

/**
 * Computes what a member announces to the others. An explicitly configured client address is
 * trusted. A mere listen address is not, since clients may reach it through another address, unless
 * it differs from the logged one only in its port.
 */
export function announcedFacts(
  options: Pick<NodeOptions, 'advertise' | 'start' | 'name'>,
  listened: Pick<Member, 'peerAddress' | 'clientAddress'>,
  logged: Member | undefined,
): Facts {
  const { name = '', advertise } = options;
  const hostOf = (address = ''): string | undefined => parseAddress(address)?.host;
  const chosen = advertise?.client ?? firstMemberOf(options)?.clientAddress;
  const clientAddress = chosen ?? listened.clientAddress;
  const isChanged = clientAddress !== logged?.clientAddress;
  const isCertain = chosen !== undefined || hostOf(clientAddress) === hostOf(logged?.clientAddress);
  return {
    name: name === logged?.name ? '' : name,
    peerAddress: isChanged && !isCertain ? listened.peerAddress : '',
    clientAddress: isChanged ? clientAddress : '',
  };
}

/**
 * Returns the new address of a cluster's only member if its settings differ from the log, and ''
 * otherwise.
 */
export function newSoleAddress(
  options: Pick<NodeOptions, 'start'>,
  peerAddress: string,
  { members }: Configuration,
): string {
  const address = firstMemberOf(options)?.peerAddress ?? peerAddress;
  const [only, ...others] = members;
  const isDialable = !isWildcard(address) && parseAddress(address)?.port !== 0;
  return others.length > 0 || address === only?.peerAddress || !isDialable ? '' : address;
}

/** Describes the first member address that looks wrong. Returns null if all look right. */
export function doubtfulAddresses({ members }: Configuration): string | null {
  const isMultiHost = members.some(({ peerAddress }) => !isLoopback(peerAddress));
  for (const { id, peerAddress, clientAddress } of members) {
    const wildcard = [peerAddress, clientAddress].find(isWildcard);
    if (wildcard !== undefined)
      return describeAddress(id, wildcard, 'is a wildcard that others cannot dial');
    if (isMultiHost && isLoopback(peerAddress)) return describeAddress(id, peerAddress, LOCAL);

    const later = members.filter((other) => other.id > id);
    const successor = later.find((other) => other.peerAddress === peerAddress);
    if (successor !== undefined) {
      return `members ${id} and ${successor.id} have the same address, ${peerAddress}. That is normal while member ${successor.id} joins to replace member ${id}. If it lasts and the disk of member ${id} is lost, remove it: \`npx seedraft member remove ${id}\``;
    }

    // Members on one host have different ports. Equal loopback addresses occur when several hosts
    // forward the same port to a container.
    const isShared = later.some((other) => other.clientAddress === clientAddress);
    if (isMultiHost && isShared && isLoopback(clientAddress))
      return describeAddress(id, clientAddress, LOCAL);
  }
  return null;
}

const LOCAL = 'can be reached only from its own host';

function describeAddress(id: MemberId, address: string, why: string): string {
  return `member ${id} has the address ${address}, which ${why}: start that member with --peer-advertise and --client-advertise`;
}
