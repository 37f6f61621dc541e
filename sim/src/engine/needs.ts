/**
 * Which fault fits which subject. A fault says what it needs, and a subject what it offers
 * (faults/offers.ts). `unmet` compares the two: for the refusal of a written fault, for the faults
 * that a seed may draw, and for the table in the manual.
 */

/** What a fault may need, in the words of a refusal. */
export const NEEDS = {
  simulation: 'a simulated network, clock or disk',
  peers: 'several members',
  pauses: 'a process that can be paused',
  clients: 'clients',
  types: 'messages with types',
  files: 'a simulated disk with files',
  loss: 'members that may lose stored data',
  signals: 'members that take signals or declare faults',
  dates: 'a wall clock',
  elections: "Raft's elections",
  configurations: "Raft's configurations",
  cores: "access to seedraft's core",
  raft: "a cluster that takes an operator's requests",
  members: 'whole members of seedraft',
  replacements: 'a cluster that replaces lost members',
  switches: 'the built-in store or a definition with tables',
  tables: 'a definition with tables',
  protocol: 'a config with a protocol',
  programs: 'a config with programs',
  databases: 'a real database',
  replicas: 'a database with a replica',
} as const;

export type Need = keyof typeof NEEDS;

/** The part of a fault that says what it needs. */
export interface Needy {
  readonly name: string;
  readonly needs: readonly Need[];
  /** The parameter that a scenario writes after the fault's name. */
  readonly main?: string | undefined;
  /** What a parameter, a parameter's value or a variant with this name needs besides. */
  readonly needsWith?: Readonly<Record<string, readonly Need[]>>;
}

export interface Offer {
  /** The subject, as in "this run of a protocol". */
  readonly name: string;
  readonly has: readonly Need[];
  /** How a user gets what a run of this subject may lack. */
  readonly remedies?: Readonly<Partial<Record<Need, string>>>;
}

export function lacking(offer: Offer, needs: readonly (Need | false)[]): Offer {
  return { ...offer, has: offer.has.filter((need) => !needs.includes(need)) };
}

/** Returns the first need that the offer does not meet: of the fault, or of its part `word`. */
export function unmet(offer: Offer, { needs, needsWith = {} }: Needy, word = ''): Need | undefined {
  const further = Object.hasOwn(needsWith, word) ? needsWith[word]! : [];
  return [...needs, ...further].find((need) => !offer.has.includes(need));
}

/** Returns why the subject cannot suffer this fault, with a remedy, or null if it can. */
export function refusalOf(
  offer: Offer,
  fault: Needy,
  parameters: Readonly<Record<string, unknown>> = {},
): string | null {
  const refusal = (what: string, need: Need, removal: string): string => {
    const remedy = offer.remedies?.[need];
    const cause = `${what} needs ${NEEDS[need]}, which this run of ${offer.name} lacks`;
    return `${cause}; ${remedy === undefined ? '' : `${remedy}, or `}remove ${removal}`;
  };
  const whole = `the fault ${fault.name}`;
  const need = unmet(offer, fault);
  if (need !== undefined) return refusal(whole, need, 'the fault');

  for (const [key, value] of Object.entries(parameters)) {
    if (value === undefined || value === false) continue;
    const ofKey = unmet(offer, fault, key);
    if (ofKey !== undefined) return refusal(`${whole} with ${key}`, ofKey, key);
    const ofValue = unmet(offer, fault, String(value));
    const removal = key === fault.main ? 'the fault' : key;
    if (ofValue !== undefined) return refusal(`${whole} with ${key}: ${value}`, ofValue, removal);
  }
  return null;
}
