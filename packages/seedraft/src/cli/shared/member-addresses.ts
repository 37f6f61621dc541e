import { parseAddress } from '../../../../node/src/net/address.ts';
import { UsageError } from '../../../../support/src/index.ts';

/** Addresses of a member, as given by flags. */
export interface MemberAddresses {
  readonly peer?: string;
  readonly client?: string;
}

export function assertValidAddresses({ peer, client }: MemberAddresses): void {
  for (const [flag, text] of Object.entries({ peer, client })) {
    if (text === undefined || parseAddress(text) !== null) continue;
    throw new UsageError(`--${flag} ${text}: give host:port.`);
  }
}
