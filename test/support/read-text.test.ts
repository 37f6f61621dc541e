/**
 * Proves that input files in UTF-8 are read alike however they were saved, and that other files are
 * refused.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { nodeOptions } from '../../packages/server/src/serve/node-options.ts';
import { mergeSettings } from '../../packages/server/src/serve/settings.ts';
import { bundleConfig, bundleToImport } from '../../packages/support/src/bundle.ts';
import { findScenarios, loadScenario } from '../../packages/testbed/src/scenarios.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-text-'));
afterAll(() => rmSync(place, { recursive: true }));

function file(name: string, bytes: Uint8Array | string): string {
  const at = path.join(place, name);
  writeFileSync(at, bytes);
  return at;
}

const utf16 = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');
const SAVED = {
  'UTF-8 with a byte-order mark': (text: string) => Buffer.from(`\uFEFF${text}`),
  'line ends of Windows': (text: string) => Buffer.from(text.replaceAll('\n', '\r\n')),
  'line ends of old Macs': (text: string) => Buffer.from(text.replaceAll('\n', '\r')),
};

function securityOf(secret: string, tokens: string) {
  const flags = { 'secret-file': secret, 'tokens-file': tokens };
  const { settings, given } = mergeSettings({ flags, environment: {}, file: null });
  const { peers, clients } = nodeOptions(settings, given).credentials;
  return { peers, clients };
}

/** What the product makes of a file. */
const READERS: Record<string, [name: string, text: string, (file: string) => unknown]> = {
  'a scenario': [
    'story.yaml',
    '# für alle\nname: café\nworkload: { for: 1s }\n',
    (at) => findScenarios([at]).map(loadScenario),
  ],
  'a list of tokens': [
    'tokens',
    '# für alle\nread abcdefghijklmnop\nadmin dëfghijklmnopqrs\n',
    (at) => securityOf(secret, at),
  ],
  'a config': [
    'seedraft.config.ts',
    '// für alle\nexport default "café";\n',
    async (at) => (await bundleConfig(at)).hash,
  ],
};
const tokens = file('some-tokens', 'read abcdefghijklmnop\n');
const secret = file('some-secret', 'sixteen characters or more\n');

describe.each(Object.entries(READERS))('%s', (_, [name, text, read]) => {
  test.each(Object.entries(SAVED))('%s', async (_, save) => {
    const expected = await read(file(name, text));
    expect(await read(file(name, save(text)))).toEqual(expected);
  });
});

test.each(['a scenario', 'a list of tokens', 'a config'])(
  '%s in Latin-1 or UTF-16 is refused',
  async (kind) => {
    const [name, text, read] = READERS[kind]!;
    for (const bytes of [Buffer.from(text, 'latin1'), utf16(text)])
      await expect(async () => read(file(name, bytes))).rejects.toThrow(
        `${name} is not UTF-8 text. Save it as UTF-8.`,
      );
  },
);

test.each([
  ['random', Buffer.from('00ff80c3286a6b6c6d6e6f707172737475767778', 'hex')],
  ['UTF-16', utf16('sixteen characters or more\n')],
])('a secret of %s bytes is the same for members of the released version', (_, bytes) => {
  expect(securityOf(file('other-secret', bytes), tokens).peers).toEqual({
    kind: 'secret',
    secret: bytes.toString('utf8').trim(),
  });
});

test('an error on the first line has its column, also in a file that uses its own location', async () => {
  const at = file('größe.ts', "import './gone.ts';\nconsole.log(import.meta.url, __dirname);");
  for (const bundle of [bundleConfig, bundleToImport])
    await expect(bundle(at)).rejects.toThrow('größe.ts:1:8: Could not resolve');
});
