/**
 * Proves which source of a `serve` setting wins, and that an invalid value never falls back to a
 * default. Uses no process or socket.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { problemOf } from '../../packages/server/src/member-options.ts';
import { nodeOptions } from '../../packages/server/src/serve/node-options.ts';
import {
  environmentName,
  mergeSettings,
  SETTINGS,
  type Sources,
} from '../../packages/server/src/serve/settings.ts';
import { readSettingsFile } from '../../packages/server/src/serve/settings-file.ts';
import { MANUAL, read as readPage } from '../docs/manual.ts';

const NOTHING: Sources = { flags: {}, environment: {}, file: null };
type Written = Partial<Omit<Sources, 'file'>> & { readonly file?: string };
const merge = ({ file, ...sources }: Written) =>
  mergeSettings({
    ...NOTHING,
    ...sources,
    file: file === undefined ? null : readSettingsFile('member.yaml', file),
  });
const start = (flags: Record<string, string>) => {
  const { settings, given } = merge({ flags });
  return nodeOptions(settings, given);
};

describe('where a setting comes from', () => {
  test('a flag overrides the environment, which overrides the file, which overrides the default', () => {
    const all = {
      flags: { data: 'from-flag' },
      environment: { SEEDRAFT_DATA: 'from-environment' },
      file: 'data: from-file',
    };
    expect(merge(all).settings.data).toBe('from-flag');
    expect(merge({ ...all, flags: {} }).settings.data).toBe('from-environment');
    expect(merge({ file: all.file }).settings.data).toBe('from-file');
    expect(merge({}).settings.data).toBe('seedraft-data');
    expect(merge({}).given.size).toBe(0);
  });

  test('without --max-state the node limits the state by its memory', () => {
    expect(start({})).not.toHaveProperty('maxStateBytes');
    expect(start({ 'max-state': '5MiB' }).maxStateBytes).toBe(5 << 20);
  });

  test('every setting can be written in all three places, and means the same', () => {
    const samples: Record<string, string> = {
      '<text>': 'x',
      '<path>': './x',
      '': 'true',
      '<host:port>': '127.0.0.1:1',
      '<id=peer/client>': '1=a:1/a:2,2=b:1/b:2',
      '<id=host:port>': '2=b:1,3=c:1',
      '<protocol=[host:]port>': 'raftnode=9001',
      '<s3://bucket/prefix>': 's3://bucket/prefix/',
      '<origin>': 'http://localhost:3000',
      '<url>': 'http://127.0.0.1:9000',
      '<n>': '7',
      '<index:checksum,...>': '17:9f3a11c2',
      '<time>': '3s',
      '<size>': '5MiB',
    };
    for (const { name, kind } of SETTINGS) {
      const text = samples[kind.operand] ?? kind.operand.slice(1, -1).split('|')[0]!;
      const byFlag = merge({ flags: { [name]: text } });
      expect(byFlag.given, name).toEqual(new Set([name]));
      const others = [
        merge({ environment: { [environmentName(name)]: text } }),
        merge({ file: `${name}: ${JSON.stringify(text)}` }),
      ];
      for (const other of others) expect(other, name).toEqual(byFlag);
    }
  });

  test('a list may be a list in the file', () => {
    const { settings } = merge({ file: 'join: [a:1, b:2]' });
    expect(settings.join).toEqual(['a:1', 'b:2']);
  });
});

describe('an invalid setting is reported with its source', () => {
  test.each([
    [
      'a flag',
      { flags: { 'peer-listen': 'nowhere' } },
      /^--peer-listen: "nowhere" is not host:port/,
    ],
    ['a variable', { environment: { SEEDRAFT_ID: '0' } }, /^SEEDRAFT_ID: "0" is not a whole/],
    ['a time without a unit', { flags: { 'election-timeout': '5' } }, /unit/],
    [
      'one backup for a prefix',
      { environment: { SEEDRAFT_BACKUP: 's3://b12/x.backup' } },
      /PREFIX/,
    ],
    [
      'credentials in a URL',
      { flags: { backup: 's3://key:word@b12/' } },
      /^(?!.*word).*without credentials/,
    ],
    ['an unknown variable', { environment: { SEEDRAFT_DATAS: 'x' } }, /SEEDRAFT_DATA\?$/],
    ['an unknown key', { file: 'peer-lisen: a:1' }, /mean peer-listen\?$/],
    ['a map for a value', { file: 'data: {a: 1}' }, /^member\.yaml, data: give a plain value/],
    ['a list for a file', { file: '- a' }, /name: value/],
    ['broken YAML', { file: 'data: [' }, /^member\.yaml:1:8: /],
    [
      'a non-breaking space',
      { file: 'data:\u00A0x\nname: y' },
      /^member\.yaml:1:6: this is a no-break space/,
    ],
    ['one after a value', { file: 'cluster: blue\u00A0\n' }, /^member\.yaml:1:14: .*no-break/],
    ['two documents', { file: 'id: 1\n---\nid: 2' }, /^member\.yaml:2:1: a second YAML document/],
    ['a list for one value', { file: 'cluster: [a, b]' }, /cluster: this setting takes one value/],
  ] as const)('%s', (_, sources, message) => {
    expect(() => merge(sources as Written)).toThrow(message);
  });

  test('environment variables of other programs are ignored', () => {
    expect(() => merge({ environment: { PATH: '/', SEEDRAFT_TOKEN: 't' } })).not.toThrow();
  });
});

describe('settings that belong together', () => {
  test.each([
    [{ bootstrap: 'true' }, /--cluster NAME/],
    [{ cluster: 'c' }, /add --bootstrap/],
    [{ id: '1' }, /needs --bootstrap or --join/],
    [{ bootstrap: 'true', cluster: 'c', members: '1=a:1/a:2,2=b:1/b:2', id: '3' }, /1, 2/],
    [
      { bootstrap: 'true', cluster: 'c', members: '1=a:1/a:2,2=b:1/b:2', id: '2' },
      /listen on 127.0.0.1:7400. Add --peer-listen b:1 --client-listen b:2 to/,
    ],
    [{ 'peer-cert': 'x' }, /all of --peer-cert/],
    [{ 'peer-cert': 'x', 'secret-file': 'y' }, /give one of them/],
    [
      { 'secret-file': '/nonexistent/secret' },
      /^--secret-file \/nonexistent\/secret does not exist/,
    ],
  ])('%j is refused', (flags, message) => {
    expect(() => start(flags as Record<string, string>)).toThrow(message);
  });

  test('two first members need different ids', () => {
    const flags = {
      bootstrap: 'true',
      cluster: 'c',
      members: '1=localhost:7400/a:2,1=b:1/b:2',
      id: '1',
    };
    expect(problemOf(start(flags))).toMatch(/^--members: two members have the same id/);
  });

  test('--api-tls-only needs a certificate, and only an explicit false turns it off', () => {
    expect(problemOf(start({ 'api-tls-only': 'true', api: 'redis=6379' }))).toMatch(
      /Give --client-cert/,
    );
    expect(start({}).isTlsOnly).toBe(undefined);
    for (const source of [
      { environment: { SEEDRAFT_API_TLS_ONLY: 'false' } },
      { file: 'api-tls-only: false' },
    ]) {
      const { settings, given } = merge(source);
      expect(nodeOptions(settings, given).isTlsOnly).toBe(false);
    }
  });

  test('with --join, --bootstrap creates the cluster only if none exists, and unlisted members join', () => {
    const flags = { bootstrap: 'true', cluster: 'c', members: '1=a:1/a:2,2=b:1/b:2', join: 'a:2' };
    const joinRequest = { endpoints: ['a:2'], promote: true };
    expect(start({ ...flags, id: '2', 'peer-listen': 'b:1' }).start).toMatchObject({
      how: 'bootstrap',
      unlessBegun: { ...joinRequest, clusterId: flags.cluster },
    });
    expect(start({ ...flags, id: '3' }).start).toEqual({
      how: 'join',
      ...joinRequest,
      clusterId: flags.cluster,
    });
  });

  test('a cluster of one needs no list', () => {
    expect(start({ bootstrap: 'true', cluster: 'c' }).start).toEqual({
      how: 'bootstrap',
      clusterId: 'c',
      id: 1,
      members: [
        { id: 1, name: 'n1', peerAddress: '127.0.0.1:7400', clientAddress: '127.0.0.1:7401' },
      ],
    });
  });

  test('off loopback, a member accepts no unauthenticated access unless that is allowed explicitly', () => {
    const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-settings-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const secret = path.join(folder, 'secret');
    const tokens = path.join(folder, 'tokens');
    writeFileSync(secret, 'sixteen characters or more\n');
    writeFileSync(tokens, '# who\nread abcdefghijklmnop\nadmin defghijklmnopqrs\n');
    const listen = { 'peer-listen': '0.0.0.0:7400' };
    const problem = (flags) => problemOf(start(flags));
    expect(problem(listen)).toMatch(
      /^--peer-listen 0.0.0.0:7400: .* Give --secret-file .*--insecure/,
    );
    expect(problem({ 'client-listen': '0.0.0.0:7401' })).toMatch(
      /^--client-listen .* --tokens-file/,
    );
    expect(problem({ api: 'redis=0.0.0.0:1' })).toMatch(/^--api redis=0.0.0.0:1: .* could write/);
    expect(problem({ api: 'redis=127.0.0.1:1,raftnode=0.0.0.0:2' })).toMatch(/^--api raftnode=/);
    expect(problem({ api: 'http=1', insecure: 'true' })).toMatch(
      /^--api: http works only with a state machine/,
    );
    expect(problem({ ...listen, insecure: 'true' })).toBeNull();
    const safe = {
      ...listen,
      'secret-file': secret,
      'client-listen': '0.0.0.0:1',
      'tokens-file': tokens,
    };
    expect(problem({ ...safe, api: 'redis=0.0.0.0:2' })).toBeNull();
    const { peers, clients } = start(safe).credentials;
    expect({ peers, clients }).toEqual({
      peers: { kind: 'secret', secret: 'sixteen characters or more' },
      clients: {
        tokens: [
          { token: 'abcdefghijklmnop', role: 'read' },
          { token: 'defghijklmnopqrs', role: 'admin' },
        ],
      },
    });
    writeFileSync(tokens, 'root abc\n');
    expect(() => start(safe)).toThrow(/line 1: it does not begin with a role/);
    writeFileSync(tokens, '# nobody\n');
    expect(() => start(safe)).toThrow(/holds no token/);
  });
});

describe('a file as it was typed', () => {
  test('may end with a separator, and have no-break spaces in texts and comments', () => {
    const file = '---\nname: a\u00A0b #\u00A0c\ncluster: "d\u00A0"\n---\n# the end\n';
    expect(merge({ file }).settings).toMatchObject({ name: 'a\u00A0b', cluster: 'd\u00A0' });
  });

  test.each(['2024.10', '007', '1e3', '0x1F', '+1', '.inf', 'True', '12345678901234567890'])(
    'the text %s stays as it is',
    (text) => {
      const { settings } = merge({ file: `cluster: ${text}\ndata: &d ${text}\nname: *d` });
      expect(settings).toMatchObject({ cluster: text, data: text, name: text });
    },
  );

  test("numbers and switches may be spelled in YAML's other ways", () => {
    const file = 'bootstrap: True\nlearner: FALSE\nid: 02\nsnapshot-entries: 1e3';
    const expected = { bootstrap: true, learner: false, id: 2, 'snapshot-entries': 1000 };
    expect(merge({ file }).settings).toMatchObject(expected);
  });

  test.each([
    ['api-origin', '*'],
    ['name', '*.example.org'],
    ['peer-listen', '[::1]:7400'],
    ['name', '@home'],
  ])('%s: %s is refused, with the quoting that fixes it', (name, value) => {
    const reading = () => merge({ file: `id: 1\n${name}: ${value} # why\n` });
    expect(reading).toThrow(/^member\.yaml:2:\d+: /);
    expect(reading).toThrow('in quotes');
    expect(merge({ file: `${name}: '${value}'` }).given).toContain(name);
  });

  test('every setting that the documentation shows with a value is accepted', () => {
    const text = MANUAL.map(readPage).join('');
    const names = SETTINGS.map(({ name }) => name).filter((name) => name.includes('-'));
    const shown = new RegExp(`(?:^|\`)((?:${names.join('|')}|backup): [^\\n\`]+)`, 'gm');
    const lines = [...text.matchAll(shown)].map(([, line]) => line);
    expect(lines).toContain('backup-keep: 0');
    for (const line of lines) expect(() => merge({ file: line }), line).not.toThrow();
  });
});
