// The rules that Biome and oxlint lack: the purity of the pure packages, and banned syntax. None
// needs types. Biome does formatting and ordinary lint, and oxlint the rules that need types.
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import tseslint from 'typescript-eslint';

const root = path.join(path.dirname(fileURLToPath(import.meta.url)), '..');

const PURE = [
  'packages/core/src/**/*.ts',
  'packages/codec/src/**/*.ts',
  'packages/replica/src/**/*.ts',
  'packages/kv/src/**/*.ts',
  'packages/check/src/**/*.ts',
  'packages/wire/src/**/*.ts',
  'packages/store/src/**/*.ts',
  'packages/client/src/engine/**/*.ts',
  'sim/src/**/*.ts',
];

// One spelling for each: `x!`, `n += 1`, `Infinity`.
const STYLE = [
  {
    selector: ':matches(ExpressionStatement, ForStatement) > UpdateExpression',
    message: 'Write `n += 1`; `n++` stands only where its value is used.',
  },
  {
    selector: 'MemberExpression[object.name="Number"][property.name=/_INFINITY$/]',
    message: 'Write `Infinity`.',
  },
  {
    selector:
      'ObjectExpression > SpreadElement > ObjectExpression, ArrayExpression > SpreadElement > ArrayExpression',
    message:
      'Write the members in place: a spread hides them from the check for excess properties.',
  },
];

/** Parsing takes most of the time, and a file without one of these texts cannot break STYLE. */
const MAY_BREAK_STYLE = /\+\+|--|_INFINITY|\.\.\.[\s(]*[[{]/;
const mayBreakStyle = (file) => MAY_BREAK_STYLE.test(readFileSync(file, 'utf8'));
const STYLED = ['packages/*/src/**/*.{ts,tsx}', 'test/**/*.ts'].map((all) => [all, mayBreakStyle]);

const ambient = (name, instead) => ({
  name,
  message: `A pure package has no ${name}: ${instead}.`,
});
const property = (object, name, instead) => ({
  object,
  property: name,
  message: `A pure package has no ${object}.${name}: ${instead}.`,
});

export default tseslint.config(
  { ignores: ['**/dist/**', '**/node_modules/**'] },
  {
    basePath: root,
    files: [...PURE, ...STYLED],
    languageOptions: { parser: tseslint.parser },
    rules: { 'no-restricted-syntax': ['error', ...STYLE] },
  },
  {
    basePath: root,
    files: PURE,
    // The LevelDB engine works on real files, so it cannot be pure.
    ignores: ['packages/store/src/level/**'],
    rules: {
      'no-restricted-globals': [
        'error',
        ambient('Date', 'time enters as `at`'),
        ambient('performance', 'time enters as `at`'),
        ambient('Promise', 'ports are completion-style'),
        ambient('queueMicrotask', 'ports are completion-style'),
        ambient('setTimeout', 'the driver owns timers'),
        ambient('setInterval', 'the driver owns timers'),
        ambient('setImmediate', 'the driver owns timers'),
        ambient('crypto', 'randomness comes from the recorded seed'),
        ambient('process', 'there is no host here'),
        ambient('console', 'observers and tracers write'),
        ambient('fetch', 'transports do I/O'),
        ambient('WeakRef', 'collection is not deterministic'),
        ambient('FinalizationRegistry', 'collection is not deterministic'),
      ],
      'no-restricted-properties': [
        'error',
        property('Math', 'random', 'randomness comes from the recorded seed'),
        ...[
          'log',
          'log2',
          'log10',
          'log1p',
          'exp',
          'expm1',
          'sin',
          'cos',
          'tan',
          'pow',
          'cbrt',
        ].map((name) => property('Math', name, 'its last bits are defined by the engine')),
      ],
      'no-restricted-syntax': [
        'error',
        ...STYLE,
        { selector: 'AwaitExpression', message: 'A pure package is synchronous.' },
        { selector: ':function[async=true]', message: 'A pure package is synchronous.' },
        {
          selector: 'ForInStatement',
          message: 'The order of for-in depends on insertion: iterate over a sorted list.',
        },
        {
          selector: 'BinaryExpression[operator="**"]',
          message: 'Its last bits are defined by the engine.',
        },
      ],
    },
  },
);
