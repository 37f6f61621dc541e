// The parts of seedraft once were packages of their own. Whoever asks for `@seedraft/core` gets
// `seedraft/core`: the same modules, once.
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

/** Writes a package for each into `folder`; their folders. */
export function writeOldNames(top, folder) {
  const { version, exports, license, engines } = JSON.parse(
    readFileSync(path.join(top, 'package.json'), 'utf8'),
  );
  return PARTS.map((part) => {
    const place = path.join(folder, part);
    mkdirSync(place, { recursive: true });
    const names = Object.keys(exports).filter((one) => `${one}/`.startsWith(`./${part}/`));
    const entries = names.map((name) => {
      const file = name === `./${part}` ? 'index' : name.split('/').slice(2).join('-');
      const text = `export * from 'seedraft/${name.slice(2)}';\n`;
      for (const ending of ['js', 'd.ts'])
        writeFileSync(path.join(place, `${file}.${ending}`), text);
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
    writeFileSync(path.join(place, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    return place;
  });
}
