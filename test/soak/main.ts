/**
 * `npm run soak` runs all campaigns in order, and exits with the code of the first that fails. `--
 * NAME [--smoke] [flags]` runs one, and passes the flags on to it. `-- SEEDS` runs all, with that
 * many seeds of the swarm. `-- --list` prints the names as JSON.
 */
import { spawnSync } from 'node:child_process';
import { ROOT } from '../mutants/root.ts';
import { CAMPAIGNS, PROPERTY_SEED } from './campaigns.ts';

function refuse(message: string): never {
  console.error(message);
  process.exit(64);
}

function run(name: string, flags: readonly string[]): void {
  const { title, command, full = '', smoke } = CAMPAIGNS[name]!;
  const size = flags.includes('--smoke') ? smoke : full;
  if (typeof size !== 'string') {
    refuse(`${name} has no smoke size, because it ${size.none}. Run: npm run soak -- ${name}`);
  }
  const args = [
    ...`${command} ${size}`.trim().split(' '),
    ...flags.filter((flag) => flag !== '--smoke'),
  ];
  console.error(`=== ${title}: node ${args.join(' ')}`);
  const env = { ...process.env, SEEDRAFT_PROPERTIES: PROPERTY_SEED };
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit', cwd: ROOT, env });
  if (status === 0) return;
  console.error(`${name}: exit code ${status}`);
  process.exit(status ?? 70);
}

const names = Object.keys(CAMPAIGNS);
const [asked = '', ...flags] = process.argv.slice(2);
if (asked === '--list') console.log(JSON.stringify(names));
else if (names.includes(asked)) run(asked, flags);
else if (/^\d*$/.test(asked)) {
  for (const name of names) run(name, name === 'swarm' && asked !== '' ? ['--seeds', asked] : []);
} else refuse(`soak ${asked}: give a number of seeds, or one of ${names.join(', ')}`);
