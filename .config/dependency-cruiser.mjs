/** The packages that each package may import (ARCHITECTURE.md). `seedraft` may import all. */
const ALLOWED = {
  basics: '',
  core: '',
  codec: '',
  check: '',
  replica: 'basics core codec',
  kv: 'basics replica codec',
  wire: 'basics core replica codec',
  store: 'basics core replica wire codec',
  node: 'basics core replica store wire codec client',
  client: 'basics core codec replica kv wire',
  api: 'core replica kv wire client machine',
  sim: 'basics core codec replica kv check wire store client',
  viewer: 'core replica kv check sim',
  machine: 'basics codec replica',
  programs: 'basics core codec check replica kv store node api sim',
  support: 'basics codec store node sim programs',
  server: 'basics core codec replica kv wire store node client api viewer machine support',
  protocol: 'basics codec replica wire store node client sim support server',
  testbed: 'basics codec replica check wire sim viewer programs machine support server',
  chaos:
    'basics core codec replica check wire client api sim programs machine support server testbed',
};
/** The npm packages that each package may import. */
const PACKAGES = {
  sim: 'seedrandom zod',
  store: 'classic-level',
  viewer: 'preact',
  // The declarations of these packages mention sockets, so their users need Node's types too.
  api: '@types/node wasmoon-lua5.1 ws',
  client: '@types/node',
  node: '@types/node',
  machine: '@types/node cbor-x react',
  programs: '@types/node abstract-level acorn esbuild',
  support: 'es-module-lexer esbuild yaml',
  server: '@aws-sdk/client-s3 @prometheus-io/client esbuild pino yaml',
  testbed: '@exodus/bytes acorn esbuild fast-check fast-xml-builder piscina vitest yaml zod',
  seedraft: 'commander esbuild vitest',
};
/** The only impure folder of a pure package: the store's engine over real files. */
const LEVEL = 'packages/store/src/level/';
/**
 * The layers of each source folder, from the bottom up: a layer imports only those before it. A
 * name is a folder or a file. The files that no layer names are the top one.
 */
const LAYERS = {
  'packages/seedraft/src': 'dev cli',
  'packages/node/src':
    'runtime net storage settings driver peers clients join node-environment.ts health',
  'packages/store/src': 'format leveldb-reader backup rows log recovery level',
  'packages/replica/src':
    'contract sessions rows state member.ts membership snapshots guards archive evaluation clients',
  'packages/machine/src/tables':
    'operations.ts keyed-calls.ts rows transactions inspect.ts table.ts built-in state.ts evaluation traced.ts callers.ts effects live',
  'packages/kv/src': 'contract storage values keyspace commands',
  'packages/programs/src': 'define.ts kernel loader servers shims run',
  'packages/api/src/resp': 'codec kv optimistic plan.ts scripts session.ts commands',
  'sim/src': `seal time values violations plan disk properties engine machine faults workloads clients
    schedule search raft bare steps protocol scenario explore run shrink recording`,
  'sim/src/recording': 'format subject diagnosis explanation recorder',
};
/**
 * Packages import each other through `src/index.ts`, or any module lazily with `import()`. These
 * modules are entries too, since they must load without the rest of a shared package, which the
 * build cannot take apart (scripts/README.md).
 */
const FURTHER_ENTRIES = `api/src/(dev|origin|protocols) client/src/(engine/index|resolver) kv/src/lock
  node/src/(net/address|runtime/time-limit) store/src/level/(index|partial-file|rename)`;

const words = (text = '') => text.match(/\S+/g) ?? [];
const folder = (pkg) => (pkg === 'sim' ? 'sim/' : `packages/${pkg}/`);
const PURE = '^(sim|packages/(basics|core|codec|replica|kv|check|wire|store))/src/';

const layerRules = Object.entries(LAYERS).flatMap(([parent, names]) => {
  const layers = words(names);
  const pathOf = (layer) => `^${parent}/${layer}(/|$)`;
  return layers.map((layer, height) => ({
    name: `layers-${parent}/${layer}`,
    comment: `${parent}/${layer} may import only: ${layers.slice(0, height).join(', ') || 'itself'}`,
    from: { path: pathOf(layer) },
    to: { path: `^${parent}/`, pathNot: layers.slice(0, height + 1).map(pathOf) },
  }));
});

const packageRules = [...Object.keys(ALLOWED), 'seedraft'].flatMap((pkg) => [
  {
    name: `${pkg}-imports`,
    comment: `${pkg} may import only these packages: ${ALLOWED[pkg] || 'none'}`,
    from: { path: `^${folder(pkg)}`, pathNot: '^packages/seedraft/' },
    to: {
      path: '^(sim|packages)/',
      pathNot: [pkg, ...words(ALLOWED[pkg])].map((one) => `^${folder(one)}`),
    },
  },
  {
    name: `${pkg}-packages`,
    comment: `${pkg} may use only these npm packages: ${PACKAGES[pkg] ?? 'none'}`,
    from: { path: `^${folder(pkg)}src/` },
    to: {
      path: 'node_modules/',
      pathNot: words(PACKAGES[pkg] ?? '-').map((name) => `node_modules/${name}/`),
    },
  },
]);

const rules = [
  ...packageRules,
  ...layerRules,
  {
    name: 'entries',
    comment: 'import another package through its src/index.ts',
    from: { path: '^(sim|packages/[^/]+)/src/' },
    to: {
      path: '^(sim|packages)/',
      pathNot: [
        '^$1/',
        '/src/(index|public)\\.ts$',
        ...words(FURTHER_ENTRIES).map((name) => `^packages/${name}\\.ts$`),
      ],
      dynamic: false,
      // The programs of `fuzz members` import the package by its name, as users' programs do.
      dependencyTypesNot: ['aliased'],
    },
  },
  {
    name: 'types-only',
    comment: 'kv and wire may import only types from the replica',
    from: { path: '^packages/(kv|wire)/' },
    to: { path: '^packages/replica/', dependencyTypesNot: ['type-only'] },
  },
  {
    name: 'client-types-only',
    comment: 'the client must not load the core or a state machine',
    from: { path: '^packages/client/' },
    to: {
      path: '^packages/(core|replica|kv)/',
      // This file has the commands of locks, without the state machine.
      pathNot: '^packages/kv/src/lock.ts$',
      dependencyTypesNot: ['type-only'],
    },
  },
  {
    name: 'viewer-types-only',
    comment: 'the viewer ships as a built page, so other packages may import only its types',
    from: { path: '^packages/', pathNot: '^packages/viewer/' },
    to: { path: '^packages/viewer/', dependencyTypesNot: ['type-only'] },
  },
  {
    name: 'client-engine',
    comment: 'the pure engine and the simulator must not import the rest of the client',
    from: { path: '^(packages/client/src/engine|sim)/' },
    to: { path: '^packages/client/src/[^/]+$' },
  },
  {
    name: 'pure-packages-no-node',
    from: {
      path: [PURE, '^packages/client/src/engine/'],
      pathNot: `^${LEVEL}`,
    },
    to: { dependencyTypes: ['core'] },
  },
  {
    name: 'level-is-a-driver',
    comment: 'pure code, including the rest of the store, must not import the LevelDB engine',
    from: { path: PURE, pathNot: `^${LEVEL}` },
    to: { path: [`^${LEVEL}`, 'node_modules/classic-level/'] },
  },
  {
    name: 'no-circular',
    from: {},
    to: { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
  },
  {
    name: 'not-to-tests',
    from: { path: '^(sim|packages)/' },
    to: { path: '^(test|scripts)/' },
  },
  { name: 'resolves', from: {}, to: { couldNotResolve: true } },
];

export default {
  forbidden: rules.map((rule) => ({ ...rule, severity: 'error' })),
  options: {
    doNotFollow: { path: ['node_modules', '/dist/'] },
    exclude: { path: ['^(sim|test|packages/[^/]+)/dist/'] },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: '.config/tsconfig.node.json' },
    enhancedResolveOptions: {
      conditionNames: ['import', 'types', 'default'],
      exportsFields: ['exports'],
    },
  },
};
