/** Reads certificates and tokens again on SIGHUP. Either all of them are replaced, or none. */
import {
  type Credentials,
  expiryOf,
  type Renewal,
  type TlsMaterial,
} from '../../../node/src/index.ts';
import type { Logger } from './log.ts';
import { renewalOf } from './node-options.ts';
import type { ServeSettings } from './settings.ts';

/** Installs the handler. Call it when the process starts, since joining a cluster may take long. */
export function reloadOnSignal(
  settings: ServeSettings,
  credentials: Credentials,
  logger: Logger,
): void {
  // Handshakes take a moment, and reloads must take effect in the order of their signals.
  let last = Promise.resolve();
  let signals = 0;
  const enqueue = (read: () => Renewal): void => {
    const signal = signals;
    last = last.then(() => reload(read, signal));
  };

  async function reload(read: () => Renewal, signal: number): Promise<void> {
    const { peerTls, clientTls, clients } = credentials;
    let renewal: Renewal = {};
    try {
      renewal = read();
      await credentials.replaceVerified(renewal);
    } catch (error) {
      // The files may be half edited by then, so the next attempt does not read them again.
      const explanation = credentials.noteRefusal(error, () => {
        if (signal === signals) enqueue(() => renewal);
      });
      logger.error(`SIGHUP changed nothing: ${explanation}`);
      return;
    }

    const changes = [
      describeCertificate('members', peerTls, credentials.peerTls),
      describeCertificate('clients', clientTls, credentials.clientTls),
      describeTokens(clients.tokens ?? [], credentials.clients.tokens ?? []),
    ];
    logger.info(
      `SIGHUP: ${changes.filter((one) => one !== '').join('; ') || 'there are no certificates or tokens to read again'}`,
    );
  }

  process.on('SIGHUP', () => {
    signals += 1;
    enqueue(() => renewalOf(settings));
  });
}

const dayOf = (material: TlsMaterial): string =>
  expiryOf(material)?.end.toISOString().slice(0, 10) ?? 'an unknown date';

function describeCertificate(
  whose: string,
  before: TlsMaterial | null,
  after: TlsMaterial | null,
): string {
  if (before === null || after === null) return '';
  const isSame = (part: 'cert' | 'key' | 'ca'): boolean =>
    String(before[part]) === String(after[part]);
  const state =
    isSame('cert') && isSame('key')
      ? 'is unchanged'
      : `was replaced (the old one was valid until ${dayOf(before)})`;
  const authority = isSame('ca') ? '' : `; the CA file for ${whose} has changed`;
  return `the certificate for ${whose} ${state}, valid until ${dayOf(after)}${authority}`;
}

type Tokens = NonNullable<Credentials['clients']['tokens']>;

function describeTokens(before: Tokens, after: Tokens): string {
  if (after.length === 0) return '';
  const had = new Map(before.map(({ token, role }) => [token, role]));
  const has = new Map(after.map(({ token, role }) => [token, role]));
  const added = [...has.keys()].filter((token) => !had.has(token)).length;
  const removed = [...had.keys()].filter((token) => !has.has(token)).length;
  const changed = [...has].filter(([token, role]) => had.has(token) && had.get(token) !== role);
  return `tokens: ${added} added, ${removed} removed, ${changed.length} with another role`;
}
