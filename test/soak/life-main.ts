/**
 * `node life-main.js OPTIONS [rows]`: one life in a process of its own, to be killed; a line of
 * JSON for everything acknowledged.
 */
import { writeSync } from 'node:fs';
import { type Heard, type LifeOptions, live } from './life.ts';
import { liveOnRows } from './rows-life.ts';

const options = JSON.parse(process.argv[2] ?? '{}') as LifeOptions;
// Written before anything else happens: what was heard was acknowledged, and little that was
// acknowledged is not heard.
const hear = (heard: Heard): void => void writeSync(1, `${JSON.stringify(heard)}\n`);
if (process.argv[3] === 'rows') await liveOnRows(options.directory, options.until, hear);
else await live(options, hear);
