/** Writes the web template into a folder, and starts it. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { TOP } from '../docs/run-page.ts';
import { freePorts } from '../node/free-ports.ts';
import { runInProcess } from '../tools/in-process.ts';
import { MemberProcess, temporaryFolder } from '../tools/members.ts';

export async function init(manifest, cwd = temporaryFolder()) {
  mkdirSync(`${cwd}/node_modules`);
  for (const name of [
    'seedraft',
    'jose',
    'rate-limiter-flexible',
    'react',
    'react-dom',
    'vite',
    'zod',
  ])
    symlinkSync(path.join(TOP, 'node_modules', name), `${cwd}/node_modules/${name}`);
  writeFileSync(`${cwd}/package.json`, manifest);
  return { cwd, ...(await runInProcess({ cwd }, ...'init --template web'.split(' '))) };
}

export async function start(cwd) {
  const args = ['dev.mjs', '--port=0', '--no-fuzz', `--page-port=${await freePorts(1)}`];
  const dev = new MemberProcess({ file: process.execPath, args, cwd }).start();
  onTestFinished(async () => expect(await dev.end('SIGINT')).toBe(0));
  const greeting = await dev.said(/^[\s\S]*?Open \S+/);
  const [site, devPage] = [/(?<=Open )\S+/, /http\S+#\S+/].map((one) => one.exec(greeting)?.[0]);
  const [{ apis }] = JSON.parse(readFileSync(`${cwd}/.seedraft/cluster.json`, 'utf8')).members;
  /** Resolves to the result, or to the status and the code of the error. */
  async function call(token, route, input?) {
    const headers = { authorization: `Bearer ${token}` };
    const body = JSON.stringify(input) ?? null;
    const response = await fetch(`http://${apis.http}/${route}`, { method: 'POST', headers, body });
    const { result, error } = JSON.parse(await response.text());
    return error ? `${response.status} ${error.code}` : result;
  }
  /** The body is a stream, so it is sent in chunks and without a length. */
  async function post(form, headers = {}) {
    const body = new Blob([JSON.stringify(form)]).stream();
    const response = await fetch(`${site}/login`, {
      method: 'POST',
      headers,
      body,
      duplex: 'half',
    });
    return `${response.ok ? '' : `${response.status} `}${await response.text()}`;
  }
  return { dev, site, devPage, call, post };
}

export const edit = (file, old, text) =>
  writeFileSync(file, readFileSync(file, 'utf8').replace(old, text));

/** Each login takes up to a CPU second. The tests in a browser keep the template's cost. */
export const cheapenHashes = (cwd) => edit(`${cwd}/login.ts`, 'N: 2 ** 17', 'N: 2 ** 13');
