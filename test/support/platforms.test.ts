/** Proves that paths, positions and printed commands are right on Windows and with spaces. */
import { afterEach, expect, test, vi } from 'vitest';
import { describeWithLocation, userPositionOf } from '../../packages/support/src/import-bundle.ts';
import { shellWord, shownPath } from '../../packages/support/src/shell.ts';
import { locationOf } from '../../sim/src/engine/stop-reason.ts';
import { claimWindows, withWindowsPaths } from '../tools/like-windows.ts';

afterEach(() => void vi.unstubAllEnvs());

test.each([
  ['runs\\a', 'runs/a'],
  ['c:\\MY APP\\-a', './-a'],
  ['..\\other', 'C:/other'],
  ['D:\\runs\\a', 'D:/runs/a'],
])('on Windows, %s is shown and stored as %s', (file, shown) => {
  expect(withWindowsPaths(() => shownPath(file, 'C:\\my app'))).toBe(shown);
});

test.each([
  ['runs/a-1', 'runs/a-1', 'runs/a-1', 'runs/a-1'],
  ['--seed', '--seed', '--seed', '--seed'],
  ['17', '17', '17', '17'],
  ['007', '"007"', '"007"', '007'],
  ['a:1,b:2', '"a:1,b:2"', '"a:1,b:2"', 'a:1,b:2'],
  ['', '""', '""', "''"],
  ['{"a": "&"}', '"{""a"": ""&""}"', '"{""a"": ""&""}"', `'{"a": "&"}'`],
  ['my dir\\', '"my dir\\\\"', '"my dir\\"', "'my dir\\'"],
  ['%A% $b', '^%"A"^%" "^$"b"', '"%A% `$b"', "'%A% $b'"],
])('%s is quoted for cmd.exe, PowerShell and Git Bash', (word, cmd, powerShell, bash) => {
  claimWindows();
  vi.stubEnv('USERPROFILE', 'C:\\Users\\ada').stubEnv('PSModulePath', 'C:\\Windows\\Modules');
  expect(shellWord(word)).toBe(cmd);
  vi.stubEnv('PSModulePath', 'C:\\Users\\ada\\Documents\\PowerShell\\Modules;C:\\Windows\\Modules');
  expect(shellWord(word)).toBe(powerShell);
  vi.stubEnv('MSYSTEM', 'MINGW64');
  expect(shellWord(word)).toBe(bash);
});

const errorAt = (...frames) =>
  Object.assign(new Error('no'), { stack: ['Error: no', ...frames].join('\n    at ') });

test.each(['my app', 'app (copy)', 'a (/b', 'trap', 'Zoë'])(
  'positions in the folder %s',
  (name) => {
    const file = `/home/${name}/src/my file.ts:3:7`;
    for (const frame of [file, `async ${file}`, `Object.run [as add] (${file})`]) {
      const error = errorAt(
        'node:internal/a/b:1:1',
        `parse (/home/${name}/node_modules/z.js:1:1)`,
        frame,
      );
      expect(describeWithLocation(error, `/home/${name}/a.ts`)).toBe(
        'Error: no (src/my file.ts:3:7)',
      );
      expect(locationOf(error)).toBe('my file.ts:3:7');
    }
    expect(userPositionOf(errorAt(encodeURI(`file://${file}`)))).toBe('my file.ts:3:7');
  },
);

test.each(['C:\\Program Files (x86)', 'c:\\a', '\\\\host\\my share'])(
  'positions in %s',
  (folder) => {
    const error = errorAt(`run (${folder}\\machine.ts:3:7)`);
    const text = withWindowsPaths(() => describeWithLocation(error, `${folder}\\machine.ts`));
    expect([text, locationOf(error)]).toEqual(['Error: no (machine.ts:3:7)', 'machine.ts:3:7']);
  },
);
