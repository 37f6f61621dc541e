/** Proves that `dev` notices every file that its code depends on, and opens restored rows. */
import { mkdirSync, readFileSync, renameSync } from 'node:fs';
import { connect } from 'seedraft/browser';
import { expect, onTestFinished, test } from 'vitest';
import { DevProject } from './dev-project.ts';

function project() {
  const dev = new DevProject();
  onTestFinished(() => dev.stop().then(() => dev.remove()));
  const client = () => connect({ urls: [dev.api], token: 'ada', timeout: 120_000 });
  const run = async (line) =>
    expect(await dev.seedraft(line.split(' '))).toMatchObject({ code: 0 });
  return { dev, client, run };
}

const pathsTo = (file) => JSON.stringify({ compilerOptions: { paths: { word: [file] } } });

test('variables, data files and the settings of the build are reloaded', async () => {
  const { dev, client } = project();
  const files = {
    'words.ts': `import { readFileSync } from 'node:fs'; import word from 'word';
      const { A = '-', B = '-', PATH } = process.env;
      export const GREETING = [word, readFileSync('data.csv'), A, B, PATH === 'mine'].join();`,
    'tsconfig.json': '{ /* shared */ "extends": "./base" }',
    'base.json': pathsTo('./one.txt'),
    'one.txt': 'one',
    'two.txt': 'two',
    'data.csv': '1',
    '.env': '\ufeffexport A = a # note\r\nstray\r\nB="b#\r\nc"\r\nPATH=mine',
  };
  for (const file of Object.entries(files)) dev.write(...file);
  await dev.start('dev --port 0 --no-fuzz');
  await dev.printed(/\.env:2 is ignored/);
  expect(readFileSync(`${dev.path}/.seedraft/.gitignore`, 'utf8')).toBe('*\n');
  for (const [file, text, greeting] of [
    ['data.csv', '2', 'one,2,a,b#\nc,false'],
    ['.env', 'A=new', 'one,2,new,-,false'],
    ['.env.local', 'A=local', 'one,2,local,-,false'],
    ['base.json', pathsTo('./two.txt'), 'two,2,local,-,false'],
  ]) {
    dev.write(file, text);
    await dev.printed(/loaded machine/);
    expect(await client().queries.greeting()).toBe(greeting);
  }
});

test('what the code writes is no save, whichever process writes it', async () => {
  const { dev, client } = project();
  mkdirSync(`${dev.path}/uploads`);
  dev.write(
    'words.ts',
    `import { execSync } from 'node:child_process'; import * as fs from 'node:fs';
      execSync('echo $$ > built.txt');
      fs.readFileSync('built.txt');
      export const GREETING = fs.readdirSync('uploads').filter((name) => name.endsWith('.txt')).join();
      setInterval(() => fs.writeFileSync('uploads/' + Math.random(), ''), 200);`,
  );
  dev.write(
    'seedraft.config.ts',
    "import machine from './machine.ts'; export default { machine };",
  );
  await dev.start('dev --port 0');
  await dev.printed(/built.txt has changed during each of the last[\s\S]*fuzz: Nothing broke/);
  dev.write('uploads/new.txt', '');
  await dev.printed(/loaded machine/);
  expect(await client().queries.greeting()).toBe('new.txt');
});

test('an edit of a file that the code has created is a save', async () => {
  const { dev, client } = project();
  dev.write(
    'words.ts',
    `import * as fs from 'node:fs';
      if (!fs.existsSync('one.txt')) fs.writeFileSync('one.txt', '1');
      try { fs.writeFileSync('two.txt', '2', { flag: 'wx' }); } catch {}
      export const GREETING = fs.readFileSync('one.txt') + ' ' + fs.readFileSync('two.txt');`,
  );
  // The process that fuzzes loads the code first, and so creates the files.
  await dev.start('dev --port 0');
  for (const file of ['one.txt', 'two.txt']) {
    dev.write(file, 'edited');
    await dev.printed(/loaded machine/);
  }
  expect(await client().queries.greeting()).toBe('edited edited');
});

test('a restored backup runs, and the remedies for names work', async () => {
  const { dev, client, run } = project();
  await dev.start('dev --port 0 --no-fuzz');
  await client().commands.write({ text: 'tea' });
  await run('backup one.backup');
  await dev.stop();
  await run(
    'restore one.backup --data d/current --id 1 --members 1=127.0.0.1:1/127.0.0.1:2,2=127.0.0.1:3/127.0.0.1:4',
  );
  expect((await dev.seedraft(['dev', '--data', 'd/current'])).text).toContain('to DIR/current');
  await dev.start('dev --port 0 --no-fuzz --data d');
  const [, restore] = await dev.printed(/several members[\s\S]*run: npx seedraft (.*)/);
  await dev.stop();
  renameSync(`${dev.path}/d/current`, `${dev.path}/away`);
  await run(restore.replace('BACKUP', 'one.backup'));
  await dev.start('dev --port 0 --no-fuzz --data d');
  expect(await client().queries.mine()).toEqual(['tea']);

  await dev.save('last: 0', 'last: 0, stars: 0');
  await client().commands.write({ text: 'jam' });
  const [, drop] = await dev.save('stars: 0', 'stars: table()', /run: npx seedraft (.*)/);
  await dev.save(', stars: table()', '');
  await run(drop);
  await dev.save('last: 0', 'last: 0, stars: table()');
  await client().commands.write({ text: 'milk' });
  await dev.save('stars:', 'likes:', /keeps running[\s\S]*renamed: \{ stars: 'likes' \}/);
});
