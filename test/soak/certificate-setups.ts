/** Sound and flawed setups of certificates, for a member at 127.0.0.1. */
import { generateKeyPairSync } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import type { TlsMaterial } from '../../packages/node/src/index.ts';
import { DAY, files, type Issued, issue, type Profile } from '../tools/certificates.ts';

const EXPIRED = { from: -9 * DAY, to: -DAY };
const EARLY = { from: DAY };

const LEAVES: Readonly<Record<string, Profile>> = {
  plain: {},
  expired: EXPIRED,
  'not yet valid': EARLY,
  'valid until the next century': { to: 40_000 * DAY },
  'for servers': { purposes: ['server'] },
  'for clients': { purposes: ['client'] },
  'for servers and clients': { purposes: ['server', 'client'] },
  'for any purpose': { purposes: ['any'] },
  'for code': { purposes: ['code'] },
  'for gated servers': { purposes: ['gated', 'client'] },
  'for signatures': { usages: ['signature'] },
  'for encipherment': { usages: ['encipherment'] },
  'for key agreement': { usages: ['agreement'] },
  'for signing certificates': { usages: ['certificates'] },
  'for another address': { hosts: ['127.0.0.2'] },
  'for a host name': { hosts: ['localhost'] },
  'for several hosts': { hosts: ['a.example', '127.0.0.2', '127.0.0.1'] },
  'for no host': { hosts: [] },
  'without key ids': { hasKeyIds: false },
  'without basic constraints': { isCa: null },
  'that is a CA': { isCa: true, hosts: ['127.0.0.1'] },
  'with an unknown extension': { unknownExtension: 'optional' },
  'with an unknown critical extension': { unknownExtension: 'critical' },
  'signed with SHA-1': { digest: 'sha1' },
  'with an RSA key': { keys: generateKeyPairSync('rsa', { modulusLength: 2048 }) },
  'with a short RSA key': { keys: generateKeyPairSync('rsa', { modulusLength: 1024 }) },
  'with an Ed25519 key': { keys: generateKeyPairSync('ed25519') },
  'on a curve that TLS 1.3 lacks': { keys: generateKeyPairSync('ec', { namedCurve: 'secp256k1' }) },
};

const ISSUERS: Readonly<Record<string, Profile>> = {
  plain: {},
  expired: EXPIRED,
  'not yet valid': EARLY,
  'that is no CA': { isCa: false },
  'without basic constraints': { isCa: null, usages: ['certificates'] },
  'that may not sign certificates': { usages: ['signature'] },
  'for servers': { purposes: ['server'] },
  'for code': { purposes: ['code'] },
  'that permits the address': { permittedHosts: ['127.0.0.1'] },
  'that permits another address': { permittedHosts: ['10.0.0.1'] },
  'with an unknown critical extension': { unknownExtension: 'critical' },
  'signed with SHA-1': { digest: 'sha1' },
};

const ca = (subject: string, profile: Profile = {}): Issued =>
  issue(subject, { isCa: true, ...profile });
const below = (by: Issued, profile: Profile = {}): Issued => issue('member', { by, ...profile });

function chains(root: Issued): Record<string, TlsMaterial> {
  const [other, rekeyed, middle] = [ca('other'), ca('root'), ca('middle', { by: root })];
  const [leaf, lower, alone] = [below(root), below(middle), issue('alone')];
  const again = (profile: Profile): Issued => ca('root', { keys: root.keys, ...profile });
  const crossed = again({ by: other, to: 900 * DAY });
  const expiredMiddle = ca('middle', { by: root, keys: middle.keys, ...EXPIRED });
  const second = ca('second', { by: middle });
  const short = ca('short', { pathLength: 0 });
  const belowShort = ca('middle', { by: short });
  const anonymous = below(rekeyed, { hasKeyIds: false });
  const system = rootCertificates.map((cert) => ({ cert: `${cert}\n` }));
  return {
    'an unknown CA': files([leaf], [other]),
    'an unknown CA in its own file': files([leaf, root], [other]),
    'two CAs': files([leaf], [other, root]),
    "the system's CAs and its own": files([leaf], [...system, root]),
    'a self-signed certificate that is trusted': files([alone], [alone]),
    'a self-signed certificate that is not': files([alone], [root]),
    'a trusted certificate without its CA': files([leaf], [leaf]),
    'the subject of its CA': files([issue('root', { by: root })], [root]),
    'the subject of its CA, and no key ids': files(
      [issue('root', { by: root, hasKeyIds: false })],
      [root],
    ),
    'a new key of the CA': files([below(rekeyed)], [root, rekeyed]),
    'a new key of the CA, and no key ids': files([anonymous], [root, rekeyed]),
    'a new key of the CA first, and no key ids': files([anonymous], [rekeyed, root]),
    'only the old key of the CA': files([anonymous], [root]),
    'a root before its cross-signed copy': files([leaf], [root, crossed]),
    'a root after its cross-signed copy': files([leaf], [crossed, root]),
    'a cross-signed root in its own file': files([leaf, crossed], [other]),
    'a cross-signed root beside an expired root': files([leaf, crossed], [again(EXPIRED), other]),
    'an expired root before its renewal': files([leaf], [again(EXPIRED), root]),
    'an expired root after its renewal': files([leaf], [root, again(EXPIRED)]),
    'a future root before the present one': files([leaf], [again(EARLY), root]),
    'a missing intermediate': files([lower], [root]),
    'an intermediate in the CA file': files([lower], [middle, root]),
    'an intermediate without its root': files([lower], [middle]),
    'an expired intermediate before its renewal': files([lower, expiredMiddle, middle], [root]),
    'an expired intermediate in the CA file': files([lower, middle], [expiredMiddle, root]),
    'an expired intermediate, renewed in the CA file': files(
      [lower, expiredMiddle],
      [middle, root],
    ),
    'two intermediates': files([below(second), second, middle], [root]),
    'two intermediates in reverse': files([below(second), middle, second], [root]),
    'a needless expired certificate': files([leaf, ca('unused', EXPIRED)], [root]),
    'a path that is too long': files([below(belowShort), belowShort], [short]),
  };
}

export function certificateSetups(root: Issued): Record<string, TlsMaterial> {
  const setups = chains(root);
  for (const [name, profile] of Object.entries(LEAVES))
    setups[`a certificate, ${name}`] = files([below(root, profile)], [root]);
  for (const [name, profile] of Object.entries(ISSUERS)) {
    const [top, middle] = [ca('top', profile), ca('middle', { by: root, ...profile })];
    setups[`a root, ${name}`] = files([below(top)], [top]);
    setups[`an intermediate, ${name}`] = files([below(middle), middle], [root]);
  }
  return setups;
}
