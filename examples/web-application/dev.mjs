// Starts the member, the login and the page. `--page-port=N` moves the page, and all other flags go
// to the development server of seedraft.
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { parseEnv } from 'node:util';

const require = createRequire(import.meta.url);
const flags = process.argv.slice(2);
const pageFlag = flags.find((flag) => flag.startsWith('--page-port='));
const port = Number(pageFlag?.split('=')[1] ?? 5173);
const site = `http://localhost:${port}`;

/** This asks another process, since Node would remember that a package was missing. */
function installIfNeeded() {
  const names = ['jose', 'rate-limiter-flexible', 'react', 'react-dom', 'vite', 'zod'];
  const check = names.map((name) => `require.resolve('${name}')`).join();
  if (spawnSync(process.execPath, ['--eval', check]).status === 0) return;
  const manager = /^(pnpm|yarn)/.exec(process.env.npm_config_user_agent ?? '')?.[0] ?? 'npm';
  if (spawnSync(`${manager} install`, { shell: true, stdio: 'inherit' }).status !== 0)
    process.exit(1);
}

/**
 * Resolves to what the member prints when it is ready. If either process ends, so does the other.
 */
function startMember(onLoad) {
  const manifest = require.resolve('seedraft/package.json');
  const bin = path.join(manifest, '..', JSON.parse(readFileSync(manifest, 'utf8')).bin.seedraft);
  const words = ['dev', '--api-origin', site, ...flags.filter((flag) => flag !== pageFlag)];
  const member = spawn(process.execPath, [bin, ...words], {
    stdio: ['inherit', 'pipe', 'pipe', 'ipc'],
  });
  member.on('exit', (code) => process.exit(code ?? 1));
  for (const event of ['exit', 'SIGINT', 'SIGTERM']) process.on(event, () => member.kill());
  member.stderr.pipe(process.stderr);
  member.stderr.on('data', (text) => /loaded .+ in \d+ ms/.test(text) && onLoad());
  return new Promise((resolve) => {
    member.stdout.on('data', (text) => {
      if (/^\s+\S*clients /m.test(text)) resolve(String(text));
      else process.stdout.write(text);
    });
  });
}

function variablesIn(file) {
  if (!statSync(file, { throwIfNoEntry: false })?.isFile()) return [];
  return Object.entries(parseEnv(new TextDecoder().decode(readFileSync(file))));
}

/** The member reads these files alike. Vite's loader would expand `$name` in a secret. */
function readEnv() {
  return { ...Object.fromEntries(['.env', '.env.local'].flatMap(variablesIn)), ...process.env };
}

/** The folder ignores itself, so the secret stays out of git whatever the project ignores. */
function localSecret() {
  const file = '.seedraft/jwt-secret';
  if (!existsSync(file)) {
    mkdirSync('.seedraft', { recursive: true });
    writeFileSync('.seedraft/.gitignore', '*\n');
    writeFileSync(file, randomBytes(32).toString('hex'), { mode: 0o600 });
  }
  return readFileSync(file, 'utf8');
}

/** Like the member, the login goes on with the last good code. Vite prints the error. */
let lastLogin;
async function loadLogin() {
  const previous = lastLogin;
  lastLogin = await vite.ssrLoadModule('/login.ts').catch(() => previous);
  // A login that is under way still needs its connection.
  if (previous !== lastLogin) setTimeout(() => previous?.db.close(), 10_000);
}

const login = {
  name: 'login',
  configureServer(server) {
    server.middlewares.use('/login', async (request, response) => {
      await refreshed;
      if (hasLoaded) await loadLogin();
      if (lastLogin) await lastLogin.handleLogin(request, response);
      else
        response
          .writeHead(503, { 'content-type': 'text/plain' })
          .end('No code is running. The terminal says why.');
    });
  },
};

/** After a load, the member may have other variables or empty tables. */
async function refresh() {
  for (const name of Object.keys(process.env)) if (!(name in ownEnv)) delete process.env[name];
  Object.assign(process.env, readEnv());
  vite.environments.ssr.moduleGraph.invalidateAll();
  await loadLogin();
  try {
    const { addSamples, USER } = await vite.ssrLoadModule('/samples.ts');
    await addSamples();
    if (!hasLoaded)
      console.log(`Open ${site} and log in as ${USER.id}, with the password ${USER.password}`);
  } catch (error) {
    console.log(`samples.ts has failed: ${error.message}\nOpen ${site}`);
  }
  hasLoaded = true;
}

installIfNeeded();
const { createServer, resolveConfig } = await import('vite');
if (!readEnv().JWT_SECRET) process.env.JWT_SECRET = localSecret();

let hasLoaded = false;
let onListening;
let refreshed = new Promise((resolve) => {
  onListening = resolve;
});
const addresses = await startMember(() => {
  refreshed = refreshed.then(refresh);
});
const [{ client, apis }] = JSON.parse(readFileSync('.seedraft/cluster.json', 'utf8')).members;
Object.assign(process.env, { ENDPOINTS: client, VITE_API_URL: `http://${apis.http}` });

// Vite serves every file of the project that is not denied, and a list replaces its defaults.
const { deny } = (await resolveConfig({ configFile: false }, 'serve')).server.fs;
const ownFiles = '**/.seedraft/**';
const vite = await createServer({
  plugins: [login],
  clearScreen: false,
  logLevel: 'warn',
  ssr: { external: ['seedraft'] },
  server: {
    port,
    strictPort: true,
    watch: { ignored: [ownFiles] },
    fs: { deny: [...deny, ownFiles] },
  },
});
await vite.listen().catch(({ message }) => {
  console.error(`${message}. Choose another: node dev.mjs --page-port=${port + 1}`);
  process.exit(1);
});
const ownEnv = { ...process.env };
console.log(addresses);
onListening();
await refreshed;
if (!hasLoaded) console.log(`Open ${site} once the problem above is solved.`);
