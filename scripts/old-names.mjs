// Packages under the former names: `@seedraft/core` re-exports `seedraft/core`, so that both names
// give the same modules.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const PARTS = [
  'api',
  'check',
  'client',
  'codec',
  'core',
  'kv',
  'node',
  'replica',
  'sim',
  'store',
  'wire',
];

/** Writes these packages into `folder`, and returns their folders. */
export function writeOldNames(root, folder) {
  const { version, exports, license, engines } = JSON.parse(
    readFileSync(path.join(root, 'package.json'), 'utf8'),
  );
  return PARTS.map((part) => {
    const directory = path.join(folder, part);
    mkdirSync(directory, { recursive: true });
    const names = Object.keys(exports).filter((one) => `${one}/`.startsWith(`./${part}/`));
    const entries = names.map((name) => {
      const file = name === `./${part}` ? 'index' : name.split('/').slice(2).join('-');
      const text = `export * from 'seedraft/${name.slice(2)}';\n`;
      for (const extension of ['js', 'd.ts'])
        writeFileSync(path.join(directory, `${file}.${extension}`), text);
      return [
        `.${name.slice(part.length + 2)}`,
        { types: `./${file}.d.ts`, default: `./${file}.js` },
      ];
    });

    const manifest = {
      name: `@seedraft/${part}`,
      version,
      description: `The former name of seedraft/${part}`,
      type: 'module',
      license,
      engines,
      exports: Object.fromEntries(entries),
      dependencies: { seedraft: version },
    };
    writeFileSync(path.join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    return directory;
  });
}
