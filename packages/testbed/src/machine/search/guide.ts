/**
 * Generates calls that are likely to be accepted. The guide fills an input with values that exist
 * in the state, takes them from related records, and chooses a caller who is connected to those
 * records.
 */

import { TIMER_HORIZON } from '../../../../../sim/src/index.ts';
import { mayCall, type Spec } from '../../../../machine/src/index.ts';
import { drawCaller } from '../callers.ts';
import type { Dice, Domain, Sources } from '../inputs/dice.ts';
import { inputsFor } from '../inputs/inputs.ts';
import type { CallStep } from '../runner/steps.ts';
import type { TableApplication } from '../tables/application.ts';
import { operationNamed } from '../view.ts';
import type { Field } from './fields.ts';
import { type Column, idOfCaller, type Known, type KnownRecord, SourceList } from './known.ts';
import { isIdField, type Leaf, visitLeaves } from './leaves.ts';
import { type Literals, literalsOfDefinition, literalsOfFunction } from './literals.ts';
import { drawLaterTime, drawTime, mutate, timeOf } from './mutations.ts';
import { OperationProfile } from './operation-profile.ts';
import type { Random } from './random.ts';

/** The state for which a call is drawn. */
export interface Situation {
  readonly spec: Spec;
  readonly known: Known;
  readonly time: number;
  /** Returns the only callers that exist, or null if any caller is possible. */
  callers(): readonly unknown[] | null;
}

/** An input value that the schema does not restrict to a fixed list, as an enum would. */
export interface FreeValue {
  readonly field: Field;
  readonly value: Leaf;
  readonly domain: Domain;
  /**
   * Whether the value is an existing key in which the handler looks it up, or an id inside a row.
   */
  readonly isKey: boolean;
}

export interface DrawnCall {
  readonly call: CallStep;
  readonly free: readonly FreeValue[];
}

/** The record and the field from which a value of the call was taken. */
interface Choice {
  readonly record: KnownRecord;
  readonly field: string;
}

/**
 * Larger numbers, such as dates, are not reused as amounts, since a handler may loop that often.
 */
const MAX_AMOUNT = 1_000_001;
/** Only this many of the newest records are searched for related ones. */
const MAX_COMPARED = 40;
const MAX_CALLERS = 8;

export class Guide {
  readonly sources = new SourceList();
  /** Scales the probability of new or mutated values. Long workflows need little noise. */
  noise = 1;
  /** If set, nearly all calls refer to the most recently changed rows. */
  isFocused = false;
  /**
   * The share of inputs with short lists, small numbers and round dates, which most handlers
   * accept.
   */
  plainness = 0;
  readonly #application: TableApplication;
  readonly #random: Random;
  readonly #profiles = new Map<string, OperationProfile>();

  // The remaining fields describe the call that is being generated.
  #situation!: Situation;
  #profile!: OperationProfile;
  #ownLiterals!: Literals;
  /** The last accepted call of the same operation. */
  #previous: KnownRecord | undefined;
  #dice: Dice | null = null;
  #free: FreeValue[] = [];
  #chosen: Choice[] = [];
  /** A record is related to the call if it holds one of these. */
  #near: readonly Leaf[] = [];
  #around: readonly KnownRecord[] = [];
  #isPlain = false;
  readonly #forCaller: Sources = { choose: (...given) => this.#chooseForCaller(...given) };

  constructor(application: TableApplication, random: Random) {
    this.#application = application;
    this.#random = random;
  }

  /** If `around` has rows, the call mostly refers to those. */
  draw(f: string, situation: Situation, around: readonly KnownRecord[] = []): DrawnCall {
    const operation = operationNamed(situation.spec, f)!;
    const input = inputsFor(f, operation)(this.#random, this.sourcesFor(f, situation, around));
    const free = this.#free;
    const caller =
      situation.spec.caller && this.#application.spec.caller && mayCall(situation.spec, f, 'caller')
        ? this.#drawLikelyCaller()
        : undefined;
    return { call: { f, input, caller }, free };
  }

  /** Resets the per-call state, and returns the value sources for an input of this operation. */
  sourcesFor(f: string, situation: Situation, around: readonly KnownRecord[] = []): Sources {
    const { known, spec } = situation;
    const random = this.#random;
    this.#situation = situation;
    this.#profile = this.profile(f);
    this.#previous = known.of(this.sources.of('call', f)).at(-1);
    this.#ownLiterals = literalsOfFunction(operationNamed(spec, f)!.run);
    [this.#free, this.#chosen] = [[], []];
    const focus = this.isFocused || random.chance(0.85) ? this.#drawFocus(known) : undefined;
    const near: Leaf[] = around.length > 0 || !focus ? [] : focus.values.concat(focus.context);
    for (const { values } of around) near.push(...values);
    this.#near = near;
    this.#around = around;
    this.#isPlain = this.plainness > 0 && random.chance(this.plainness);
    return { choose: (...given) => this.#chooseForInput(...given), hasShortLists: this.#isPlain };
  }

  /**
   * Picks the record around which a call is built: a recent one, or one that the operation needs.
   */
  #drawFocus(known: Known): KnownRecord | undefined {
    const [random, { needs }, { recent }] = [this.#random, this.#profile, known];
    const needed = random.chance(this.isFocused ? 0.3 : 0.5) ? random.recent(needs) : undefined;
    if (needed !== undefined) return random.recent(known.of(needed));
    return this.isFocused ? random.pick(recent.slice(-2)) : random.recent(recent);
  }

  /** `names` are the rows and ranges that the handler has read, and `known` the state before. */
  learnLookups(
    { call, free }: DrawnCall,
    names: readonly string[],
    known: Known,
    hasSucceeded: boolean,
  ): void {
    const profile = this.profile(call.f);
    const ofCaller: { field: Field; value: Leaf }[] = [];
    visitLeaves(call.caller, '', (value, name) =>
      ofCaller.push({ field: profile.field('caller', name), value }),
    );
    profile.observeLookups([...ofCaller, ...free], names, known, hasSucceeded);
    if (hasSucceeded) profile.observeCaller(known.traitsOf(call.caller));
  }

  /** Returns the caller of an accepted call, or undefined if anybody could have made it. */
  actorOf({ f, caller }: CallStep): unknown {
    const profile = this.profile(f);
    profile.isOpen ||= caller === undefined;
    return caller !== undefined && (!profile.isOpen || profile.field('caller', 'id').isLookedUp)
      ? caller
      : undefined;
  }

  profile(f: string): OperationProfile {
    const profiles = this.#profiles;
    return profiles.get(f) ?? profiles.getOrInsert(f, new OperationProfile(this.sources));
  }

  // --- inputs

  #chooseForInput(dice: Dice, domain: Domain, drawn: unknown): unknown {
    // A new Dice means a new attempt at the input, so the failed attempt's values are discarded.
    if (dice !== this.#dice) [this.#dice, this.#free, this.#chosen] = [dice, [], []];
    const random = this.#random;
    const field = this.#profile.field('input', dice.field);
    const key = random.chance(Math.min(0.6, field.shareOfNewKeys * this.noise))
      ? undefined
      : (this.#key(field, domain) ?? this.#innerId(field, domain));
    let value = key ?? this.#otherValue(field, domain) ?? (drawn as Leaf);
    const odds =
      key !== undefined ? field.shareOfNewKeys / 2 : typeof value === 'number' ? 0.2 : 0.08;
    if (random.chance(odds * this.noise)) {
      const mutated = mutate(
        random,
        value,
        this.#chosen.at(-1)?.record.values ?? [],
        this.#literals(),
      );
      if (
        domain.fits(mutated) &&
        (isModest(mutated, field, domain) || !isModest(value, field, domain))
      )
        value = mutated;
    }
    this.#free.push({ field, value, domain, isKey: value === key });
    return value;
  }

  #key({ lookups }: Field, domain: Domain): Leaf | undefined {
    const columns = this.#random.pick(lookups) ?? [];
    const first = this.#random.below(columns.length);
    for (let n = 0; n < columns.length; n += 1) {
      const value = this.#fromColumn(columns[(first + n) % columns.length], domain);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  /** Picks the id of an item inside a row, such as an address in the list of a customer. */
  #innerId(field: Field, domain: Domain): Leaf | undefined {
    if (field.isLookedUp) return undefined;
    const [random, { innerColumns }] = [this.#random, field];
    const mayBeId = field.mayBeInnerId(domain);
    if (innerColumns.length > 0 && (mayBeId || random.chance(0.7)))
      return (
        this.#fromRowsInUse(domain, innerColumns) ??
        this.#fromColumn(random.pick(innerColumns), domain)
      );
    if (
      !random.chance(mayBeId ? 0.7 : domain.type === 'string' && this.#around.length > 0 ? 0.2 : 0)
    )
      return undefined;
    return (
      (random.chance(0.8) ? this.#fromRowsInUse(domain, field.alike) : undefined) ??
      (random.chance(0.5) ? this.#fromRowsInUse(domain) : undefined) ??
      this.#fromColumn(this.#alikeColumn(field), domain)
    );
  }

  /** Picks a value that is not a key from the rows to which the call refers. */
  #fromRowsInUse({ fits }: Domain, columns?: readonly Column[]): Leaf | undefined {
    const isWanted =
      ({ source, fields }: KnownRecord) =>
      (value: Leaf, at: number): boolean =>
        fields[at]![0] !== '#' &&
        (columns?.some((one) => one.source === source && one.field === fields[at]) ?? true) &&
        fits(value);
    const chosen = rowsFor(this.#free, this.#situation.known);
    for (const rows of columns ? [chosen, this.#around] : [[...chosen, ...this.#around]]) {
      const row = this.#random.pick(rows.filter((one) => one.values.some(isWanted(one))));
      if (row === undefined) continue;
      // The items of a list mostly have different ids.
      const isUnused = (value: Leaf, at: number): boolean =>
        isWanted(row)(value, at) && this.#free.every((free) => free.value !== value);
      return (
        (this.#random.chance(0.8) ? this.#valueIn(row, isUnused) : undefined) ??
        this.#valueIn(row, isWanted(row))
      );
    }
    return undefined;
  }

  /** A date follows the previous one of its input, as an end follows its start. */
  #laterTime(domain: Domain): Leaf {
    const { time } = this.#situation;
    const previous = this.#free
      .map(({ value }) => timeOf(value))
      .findLast((one) => one > time && one < time + TIMER_HORIZON);
    return drawLaterTime(this.#random, previous ?? time, domain);
  }

  /**
   * Picks a value other than a looked-up key. Returns undefined to keep the schema's random value.
   */
  #otherValue(field: Field, domain: Domain): Leaf | undefined {
    const random = this.#random;
    const { type, format = '' } = domain;
    const isTime =
      type === 'date' || format.startsWith('date') || (type === 'number' && field.mayBeTime);
    const fitting = (value: Leaf | undefined): Leaf | undefined =>
      value !== undefined && domain.fits(value) && isModest(value, field, domain)
        ? value
        : undefined;
    if (this.#isPlain && isTime && random.chance(0.85)) return fitting(this.#laterTime(domain));
    if (this.#isPlain && type === 'number' && random.chance(0.7))
      return fitting(random.pick([1, 1, 1, 2, 3]));
    // Reusing the previous call's value creates ties, such as two entries with the same date.
    if (this.noise < 1 && random.chance(0.5) && this.#previous !== undefined)
      return fitting(this.#previous.values[this.#previous.fields.indexOf(field.name)]);
    if (isTime && random.chance(0.4))
      return fitting(drawTime(random, this.#situation.time, domain));

    // A code, a password or a version must usually match the row that the call refers to.
    const named = random.chance(0.35) ? this.#chosen.filter((one) => one.field !== field.name) : [];
    const row = named
      .map(({ record }) => this.#situation.known.rowOf(record))
      .find(({ fields }) => fields.includes(field.name));
    if (row !== undefined)
      return this.#valueIn(row, (value, at) => row.fields[at] === field.name && domain.fits(value));

    // Small numbers are favoured, since a few steps can exhaust only a small limit or capacity.
    if (type === 'number' && !isTime && random.chance(0.2)) return fitting(random.pick([1, 1, 2]));

    const roll = random.below(100);
    if (roll < 10) {
      const { strings, numbers } = this.#literals();
      return fitting(random.pick<Leaf>(type === 'string' ? strings : numbers));
    }
    if (roll < 40) return fitting(this.#fromColumn(this.#alikeColumn(field), domain));
    return roll < 55 ? this.#anyValue((value) => fitting(value) !== undefined) : undefined;
  }

  #literals(): Literals {
    return this.#random.chance(0.5)
      ? this.#ownLiterals
      : literalsOfDefinition(this.#application.spec);
  }

  /** Picks a similarly named column, preferably of a source that this call already uses. */
  #alikeColumn({ alike }: Field): Column | undefined {
    const chosen = this.#random.chance(0.6) ? this.#chosen : [];
    const used =
      chosen.length === 0
        ? []
        : alike.filter(({ source }) => chosen.some(({ record }) => record.source === source));
    return this.#random.pick(used.length > 0 ? used : alike);
  }

  #fromColumn(column: Column | undefined, { fits }: Domain): Leaf | undefined {
    if (column === undefined) return undefined;
    const { source, field } = column;
    const record = this.#recordFor(this.#situation.known.of(source), field);
    return (
      record && this.#valueIn(record, (value, at) => record.fields[at] === field && fits(value))
    );
  }

  #anyValue(fits: (value: Leaf) => boolean): Leaf | undefined {
    const [random, { known }] = [this.#random, this.#situation];
    const source = random.pick(this.sources.all);
    const record =
      (random.chance(0.5) ? random.pick(this.#chosen)?.record : undefined) ??
      this.#recordFor(source && random.chance(0.5) ? known.of(source) : known.recent, '');
    return record && this.#valueIn(record, fits);
  }

  #valueIn(record: KnownRecord, fits: (value: Leaf, at: number) => boolean): Leaf | undefined {
    const { values, fields } = record;
    const positions: number[] = [];
    for (let at = 0; at < values.length; at += 1) if (fits(values[at]!, at)) positions.push(at);
    const at = this.#random.pick(positions);
    if (at === undefined) return undefined;
    // The other values of a row lead to its parent, such as the board of a card.
    const added = this.#random.chance(0.5) ? values : [values[at]!];
    this.#near =
      this.#chosen.length === 0 && matches(record, this.#near) === 0
        ? [...added, ...record.context]
        : [...this.#near, ...added];
    this.#chosen.push({ record, field: fields[at]! });
    return values[at];
  }

  #recordFor(all: readonly KnownRecord[], field: string): KnownRecord | undefined {
    const random = this.#random;
    if (all.length <= 1 || random.chance(0.1)) return random.recent(all);
    const used = this.#chosen.find(({ record }) => record.source === all[0]!.source);
    if (used !== undefined && used.field !== field && random.chance(0.8))
      return (random.chance(0.5) ? random.recent(siblings(all, used)) : undefined) ?? used.record;

    const given = used ? [] : this.#around.filter(({ source }) => source === all[0]!.source);
    if (given.length > 0 && random.chance(0.8)) return random.pick(given);

    // Two values of one column, as in a transfer, mostly come from different rows.
    const [near, related] = [this.#near, [] as KnownRecord[]];
    const wantsClosest = random.chance(0.6);
    let most = 1;
    for (
      let at = Math.max(0, all.length - MAX_COMPARED);
      at < all.length && near.length > 0;
      at += 1
    ) {
      const record = all[at]!;
      const count = record === used?.record ? 0 : matches(record, near);
      if (wantsClosest && count > most) [most, related.length] = [count, 0];
      if (count >= most) related.push(record);
    }
    if (this.isFocused && related.length > 0 && random.chance(0.5)) return related.at(-1);
    return random.recent(related.length > 0 ? related : all);
  }

  // --- callers

  /** Most callers have the role that the operation needs. The others test that it is checked. */
  #drawLikelyCaller(): unknown {
    const [random, { known }, { callerNeeds }] = [this.#random, this.#situation, this.#profile];
    const caller = this.#drawCaller();
    if (callerNeeds.length === 0 || random.chance(0.25)) return caller;
    const isLikely = (one: unknown): boolean => this.#profile.isLikelyCaller(one, known);
    if (isLikely(caller)) return caller;
    const earlier = this.#situation.callers() ?? [...known.callers.values()];
    const others = [...earlier.slice(-MAX_CALLERS), this.#drawCaller(), this.#drawCaller()];
    return random.pick(others.filter(isLikely)) ?? caller;
  }

  #drawCaller(): unknown {
    // Callers outlive an upgrade, so they always have the form of the current version.
    const [random, { known }, { spec }] = [this.#random, this.#situation, this.#application];
    if (random.chance(this.#profile.isOpen ? 0.3 : 0.03)) return undefined;
    const record = random.pick(this.#chosen)?.record;
    if (record !== undefined && random.chance(0.15)) {
      const ids = known.keysJoinedWith(known.rowOf(record));
      const all = this.#situation.callers() ?? [...known.callers.values()];
      const joined = random.pick(all.filter((one) => ids.includes(idOfCaller(one))));
      if (joined !== undefined) return joined;
    }
    const roll = random.below(100);
    const involved = roll < 25 ? record?.creator : roll < 40 ? record?.writer : undefined;
    const earlier =
      roll < 55
        ? known.lastCall?.writer
        : roll < 65
          ? random.pick([...known.callers.values()])
          : undefined;
    const wanted = involved ?? earlier;

    const listed = this.#situation.callers();
    if (listed !== null) {
      const ids = wanted === undefined ? this.#near : [idOfCaller(wanted)];
      const related = roll < 85 ? listed.filter((one) => ids.includes(idOfCaller(one))) : [];
      return random.pick(related.length > 0 ? related : listed);
    }
    if (wanted !== undefined) return wanted;
    const drawn = drawCaller(spec.caller!.schema, random, this.#forCaller);
    return drawn && (known.callers.get(idOfCaller(drawn)) ?? drawn);
  }

  /** A caller's values are never mutated, since a token holds only what the application issued. */
  #chooseForCaller(dice: Dice, domain: Domain, drawn: unknown): unknown {
    const random = this.#random;
    const field = this.#profile.field('caller', dice.field);
    const key = random.chance(0.85) ? this.#key(field, domain) : undefined;
    const roll = random.below(4);
    if (key !== undefined || roll > 1) return key ?? drawn;
    return (
      (roll === 0
        ? this.#anyValue(domain.fits)
        : this.#fromColumn(this.#alikeColumn(field), domain)) ?? drawn
    );
  }
}

/** Returns the rows whose keys are among these values. */
export function rowsFor(free: readonly FreeValue[], known: Known): KnownRecord[] {
  const rows = free.map(({ field, value }) => field.rowFor(value, known));
  return rows.filter((row) => row !== undefined);
}

/** Returns the other records that have the chosen value, such as the other members of a team. */
function siblings(all: readonly KnownRecord[], { record, field }: Choice): KnownRecord[] {
  const at = record.fields.indexOf(field);
  return all
    .slice(-MAX_COMPARED)
    .filter((one) => one !== record && one.values[at] === record.values[at]);
}

const isModest = (value: Leaf, { mayBeTime }: Field, { isBounded }: Domain): boolean =>
  typeof value !== 'number' || Math.abs(value) <= MAX_AMOUNT || isBounded === true || mayBeTime;

/**
 * Counts the values of a record that are among `near`, and its key twice. Equal amounts are common,
 * so a number counts only in a key or as an id.
 */
function matches({ values, fields }: KnownRecord, near: readonly Leaf[]): number {
  let count = 0;
  for (let at = 0; at < values.length; at += 1) {
    const value = values[at]!;
    const mayBeId = typeof value === 'string' || isIdField(fields[at]!);
    if (mayBeId && near.includes(value)) count += at === 0 ? 2 : 1;
  }
  return count;
}
