/**
 * Proves that input files are read alike in each supported encoding, or are refused with the
 * position of the first invalid byte.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { nodeOptions } from '../../packages/server/src/serve/node-options.ts';
import { mergeSettings } from '../../packages/server/src/serve/settings.ts';
import { bundleConfig, bundleToImport } from '../../packages/support/src/bundle.ts';
import { readText } from '../../packages/support/src/read-text.ts';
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
  'UTF-16, as Windows PowerShell writes it': utf16,
  'UTF-16, big-endian': (text: string) => utf16(text).swap16(),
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
    '# für alle\nread abc\nadmin dëf\n',
    (at) => securityOf(secret, at),
  ],
  'a config': [
    'seedraft.config.ts',
    '// für alle\nexport default "café";\n',
    async (at) => (await bundleConfig(at)).hash,
  ],
};
const tokens = file('some-tokens', 'read abc\n');
const secret = file('some-secret', 'sixteen characters or more\n');

describe.each(Object.entries(READERS))('%s', (_, [name, text, read]) => {
  test.each(Object.entries(SAVED))('%s', async (_, save) => {
    const expected = await read(file(name, text));
    expect(await read(file(name, save(text)))).toEqual(expected);
  });
});

test.each(['a scenario', 'a list of tokens', 'a config'])(
  '%s in Latin-1 is refused with its place and encoding',
  async (kind) => {
    const [name, text, read] = READERS[kind]!;
    const at = file(name, Buffer.from(text, 'latin1'));
    const column = text.indexOf('ü') + 1;
    await expect(async () => read(at)).rejects.toThrow(
      `${name}:1:${column}: byte 0xfc is not UTF-8. The file is probably Windows-1252 (Latin-1), where it is "ü". Save it as UTF-8.`,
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

test.each([
  ['UTF-16 without a mark', Buffer.from('name', 'utf16le'), /probably UTF-16 without a byte-order/],
  ['a fence of Markdown', Buffer.from('```yaml\nname: x\n```\n'), /remove the lines with ```/],
  ['no text', Buffer.from('504b0304ff00', 'hex'), /is not a text file/],
  ['a wrong byte after the character for one', Buffer.from('610aefbfbd62e4', 'hex'), /:2:3: byte/],
])('%s is named', (_, bytes, message) => {
  expect(() => readText(file('other', bytes))).toThrow(message);
});

test('an error on the first line has its column, also in a file that uses its own location', async () => {
  const at = file('größe.ts', "import './gone.ts';\nconsole.log(import.meta.url, __dirname);");
  for (const bundle of [bundleConfig, bundleToImport])
    await expect(bundle(at)).rejects.toThrow('größe.ts:1:8: Could not resolve');
});
