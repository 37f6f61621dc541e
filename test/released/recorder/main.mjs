/**
 * `node test/released/recorder/main.mjs VERSION` builds a release, lets it write its fixtures, and
 * packs them into test/released/fixtures. Run `npm run build` first.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { importReleased, releasedBuild } from '../../dist/released/build.js';
import { archiveOf, compareVersions } from '../fixtures.mjs';
import { recordMember, recordMembers } from './members.mjs';
import { OLD_FAULTS } from './old-faults.mjs';
import { recordArchive, recordProtocol, recordWrites } from './other-formats.mjs';

/** Commits before 0.2.0, each of which had its own layout of keys on disk. */
const OLD_LAYOUTS = ['1d06e8b', 'd32d940'];

const [, , version] = process.argv;
if (version === undefined) throw new Error('Name a release, such as 0.10.0.');
const build = await releasedBuild(version);
if (build === null) process.exit(3);

const output = mkdtempSync(path.join(tmpdir(), 'seedraft-fixtures-'));
const release = {
  version,
  build,
  output,
  seedraft: await importReleased(build, 'packages/seedraft/dist/index.js'),
  load: (module) => importReleased(build, module),
  isAtLeast: (other) => !OLD_LAYOUTS.includes(version) && compareVersions(version, other) >= 0,

  /** `write` fills the fixture's folder, and returns the contents of its recorded.json. */
  async record(name, write) {
    const file = (...names) => path.join(output, name, ...names);
    mkdirSync(file());
    writeFileSync(file('recorded.json'), JSON.stringify(await write(file)));
    console.log(name);
  },
};

try {
  if (OLD_LAYOUTS.includes(version)) await recordMember(release, 'keys-on-disk');
  else await recordMembers(release);
  if (release.isAtLeast('0.6.0')) {
    await release.record('archive', (file) => recordArchive(release, file));
    await release.record('protocol', (file) => recordProtocol(release, file));
    await release.record('encoded-writes', (file) => recordWrites(release, file));
  }
  for (const [name, write] of Object.entries(OLD_FAULTS[version] ?? {}))
    await release.record(name, (file) => write(release, file));

  const anonymous = ['--owner=0', '--group=0', '--numeric-owner'];
  const args = ['-c', '--sort=name', ...anonymous, ...readdirSync(output)];
  const tar = execFileSync('tar', args, { cwd: output, maxBuffer: 2 ** 30 });
  for (const local of [output, build])
    if (tar.includes(local)) throw new Error(`a fixture contains the path ${local}`);
  writeFileSync(archiveOf(version), gzipSync(tar, { level: 9 }));
} finally {
  rmSync(output, { recursive: true });
}
// The effects that never end would keep the process alive.
process.exit(0);
