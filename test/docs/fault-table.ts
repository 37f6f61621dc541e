/** Prints the manual's table of which fault fits which subject. */
import { CHAOS_CLASSES } from '../../packages/chaos/src/classes.ts';
import { PROCESSES } from '../../packages/chaos/src/offer.ts';
import { SLOW_CLASS, SLOW_WORDS } from '../../packages/chaos/src/slow-callers.ts';
import { type Need, type Offer, unmet } from '../../sim/src/engine/needs.ts';
import { BARE_CORES, CLUSTER, PROGRAMS, PROTOCOL } from '../../sim/src/faults/offers.ts';
import { FAULTS, type Fault } from '../../sim/src/index.ts';

const COLUMNS = [CLUSTER, BARE_CORES, PROTOCOL, PROGRAMS, PROCESSES];

/** The cell of a fault whose need a subject meets only sometimes. */
const CONDITIONS: Partial<Record<Need, string>> = {
  pauses: 'not on Windows',
  tables: 'with tables',
  switches: 'store or tables',
  clients: 'with `client`',
  cores: 'with `raft`',
  configurations: 'with `raft` or `cluster()`',
  replacements: 'with `cluster()`',
  databases: 'with a database',
  replicas: 'with a replica',
};

const quoted = (words: readonly string[], before = ''): string[] =>
  words.map((word) => `\`${before}${word}\``);

function cellOf(offer: Offer, fault: Fault, part = ''): string {
  if (unmet(offer, fault, part) !== undefined) return 'no';
  const needs = [...fault.needs, ...(fault.needsWith?.[part] ?? [])];
  const optional = needs.findLast((need) => offer.remedies?.[need] !== undefined);
  return optional === undefined ? 'yes' : (CONDITIONS[optional] ?? `with ${optional}`);
}

const cellsOf = (fault: Fault, part?: string): string =>
  COLUMNS.map((offer) => cellOf(offer, fault, part)).join(' | ');

function otherWords({ name, aliases = [], steps = [] }: Fault): string {
  const ofChaos = Object.keys(CHAOS_CLASSES).filter((word) =>
    CHAOS_CLASSES[word]!.faults.includes(name),
  );
  const others = (words: readonly string[]): string[] => words.filter((word) => word !== name);
  return [
    ...quoted(aliases),
    ...quoted(others(steps)).map((step) => `step ${step}`),
    ...quoted(others(name === SLOW_CLASS ? SLOW_WORDS : ofChaos), '--faults '),
  ].join(', ');
}

/** A row for the fault, and one for each set of its parameters and values that fits fewer subjects. */
function rowsOf(fault: Fault, anchor: string): string[] {
  const { name, needsWith = {} } = fault;
  // `by-type` is only the name of a variant.
  const parts = Object.keys(needsWith).filter((part) => part !== 'by-type');
  const further = Map.groupBy(parts, (part) => cellsOf(fault, part));
  further.delete(cellsOf(fault));
  const words = otherWords(fault);
  return [
    `| [\`${name}\`](#${anchor}) | ${words && `${words} `}| ${cellsOf(fault)} |\n`,
    ...Array.from(
      further,
      ([cells, some]) => `| … with ${quoted(some).join(', ')} | | ${cells} |\n`,
    ),
  ];
}

/** Each fault links to the section that `anchorOf` gives for its name. */
export const subjectRows = (anchorOf: (name: string) => string): string =>
  FAULTS.flatMap((fault) => rowsOf(fault, anchorOf(fault.name))).join('');
