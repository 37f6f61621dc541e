/** Reads certificates and tokens again on SIGHUP. A flaw in one does not hold up the other. */
import {
  type ClientToken,
  type Credentials,
  expiryOf,
  type Renewal,
  type TlsMaterial,
} from '../../../node/src/index.ts';
import type { Logger } from './log.ts';
import { renewalOf } from './node-options.ts';
import type { ServeSettings } from './settings.ts';
import { readTokensFile, type TokensFile } from './tokens-file.ts';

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
    const { peerTls, clientTls } = credentials;
    let renewal: Renewal = {};
    try {
      renewal = read();
      await credentials.replaceVerified(renewal);
    } catch (error) {
      // The files may be half edited by then, so the next attempt does not read them again.
      const explanation = credentials.noteRefusal(error, () => {
        if (signal === signals) enqueue(() => renewal);
      });
      logger.error(`SIGHUP changed no certificate: ${explanation}`);
      return;
    }

    const changes = [
      describeCertificate('members', peerTls, credentials.peerTls),
      describeCertificate('clients', clientTls, credentials.clientTls),
    ].filter((one) => one !== '');
    if (changes.length > 0) logger.info(`SIGHUP: ${changes.join('; ')}`);
    else if (settings['tokens-file'] === '')
      logger.info('SIGHUP: there are no certificates or tokens to read again');
  }

  process.on('SIGHUP', () => {
    signals += 1;
    if (settings['tokens-file'] !== '') reloadTokens(settings['tokens-file'], credentials, logger);
    enqueue(() => renewalOf(settings));
  });
}

/** Takes the valid lines, so that a slip in one line keeps no removed token valid. */
function reloadTokens(file: string, credentials: Credentials, logger: Logger): void {
  let read: TokensFile;
  try {
    read = readTokensFile(file);
  } catch (error) {
    read = { tokens: [], flaws: [(error as Error).message] };
  }
  const before = credentials.clients.tokens ?? [];
  const refusal = credentials.replaceTokens(read.tokens, read.flaws);
  const isTaken = read.tokens.length > 0;
  if (refusal !== null) logger.error(`SIGHUP${isTaken ? '' : ' changed no token'}: ${refusal}`);
  if (isTaken) logger.info(`SIGHUP: ${describeTokens(before, read.tokens)}`);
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

function describeTokens(before: readonly ClientToken[], after: readonly ClientToken[]): string {
  const had = new Map(before.map(({ token, role }) => [token, role]));
  const has = new Map(after.map(({ token, role }) => [token, role]));
  const added = [...has.keys()].filter((token) => !had.has(token)).length;
  const removed = [...had.keys()].filter((token) => !has.has(token)).length;
  const changed = [...has].filter(([token, role]) => had.has(token) && had.get(token) !== role);
  return `tokens: ${added} added, ${removed} removed, ${changed.length} with another role`;
}
