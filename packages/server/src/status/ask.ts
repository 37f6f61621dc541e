/** Asks a member for its status. */
import { type Client, SeedraftError, type SeedraftErrorCode } from '../../../client/src/index.ts';
import { describeTooOld, isTooOld, type MemberStatus } from '../../../wire/src/index.ts';

/** The answer from an address, or the failure. */
export type Answer =
  | { readonly address: string; readonly status: MemberStatus }
  | {
      readonly address: string;
      readonly status: null;
      readonly code: SeedraftErrorCode;
      readonly systemCode?: string | undefined;
      readonly why: string;
    };

/** A status over a new TLS connection takes up to five round trips, each of up to 600 ms. */
export const STATUS_TIMEOUT_MS = 4000;

/**
 * Asks one address for its status. A member that takes over `within` ms counts as silent. So does a
 * member that is too old for this version, since its status lacks fields.
 */
export async function ask(
  client: Client | Promise<Client>,
  address: string,
  within: number,
): Promise<Answer> {
  try {
    const status = await (await client).status({ address, timeout: within });
    if (!isTooOld(status.version)) return { address, status };
    const why = `${describeTooOld(`the member at ${address}`, status.version)}.`;
    return { address, status: null, code: 'VERSION', why };
  } catch (error) {
    if (!(error instanceof SeedraftError)) throw error;
    const { code, systemCode, message } = error;
    return { address, status: null, code, systemCode, why: message };
  }
}
