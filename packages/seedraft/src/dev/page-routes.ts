/** Answers the requests of the page from the running member. */

import { ask } from '../../../api/src/dev.ts';
import { parseJson } from '../../../api/src/index.ts';
import {
  callerOf,
  callOperation,
  type EffectsRequest,
  fromJson,
  type ListedEffect,
  parseInput,
  publicNames,
  type Request,
  resultOf,
  type Spec,
} from '../../../machine/src/index.ts';
import { combineAnswers, reportRows } from '../../../server/src/index.ts';
import type { ReportedEvent, RunningReport } from '../../../viewer/src/index.ts';
import { browse } from './browse.ts';
import type { PageRoutes } from './page-server.ts';
import type { Running } from './reloader.ts';
import { sampleInput } from './sample-input.ts';
import type { Session } from './session.ts';
import { showValue } from './show-value.ts';

const MAX_EFFECTS = 20;
const RESULT_WIDTH = 48;
const CALL_TIMEOUT_MS = 5000;

export function pageRoutes(
  session: Session,
  apiUrl: string,
  log: readonly ReportedEvent[],
): PageRoutes {
  async function member(): Promise<Running> {
    const running = await session.running();
    if (running === null) throw new Error('No code is running.');
    return running;
  }

  return {
    async report() {
      const current = await session.running();
      const running = current && (await reportRunning(current));
      const { file, problem, warning, fuzz } = session;
      return { file, apiUrl, problem, warning, fuzz, log, running };
    },
    rows: async (request) => browse((await member()).machine, request),
    async call({ name, input, caller: written }) {
      const { machine, gateway } = await member();
      const caller = encodeCaller(machine.spec, readJson(written, 'caller'));
      const send = async (call: Request): Promise<unknown> => {
        const operation = caller === null ? call : { call, caller };
        const reply = await ask(
          gateway,
          machine.spec.commands.has(name)
            ? { type: 'Command', command: operation }
            : { type: 'Query', mode: 'linearizable', query: operation },
        );
        return reply.value;
      };
      const result = await callOperation({ name, schema: null }, readJson(input, 'input'), send, {
        timeout: CALL_TIMEOUT_MS,
      });
      return showValue(result, RESULT_WIDTH);
    },
    async effect({ verb, key }) {
      const command: EffectsRequest = { effects: [verb, [key]] };
      await ask((await member()).gateway, { type: 'Command', command });
      return null;
    },
    async choose({ choice }) {
      if (!['reset', 'restore', 'migrate', 'keep'].includes(choice))
        throw new Error('Choose reset, restore, migrate or keep.');
      await session.choose(choice);
      return null;
    },
  };
}

function readJson(text: string, name: string): unknown {
  if (text.trim() === '') return undefined;
  const parsed = parseJson(text);
  if (!parsed.ok) throw new Error(`${name}: ${parsed.message}`);
  return fromJson(parsed.value, name);
}

function encodeCaller({ caller }: Spec, value: unknown): Uint8Array | null {
  if (caller === undefined || value === undefined) return null;
  const parsed = parseInput(caller.schema, value);
  if (!parsed.ok) throw new Error(parsed.message.replace(/(?<=^|; )input/g, 'caller'));
  return callerOf(parsed.value).bytes;
}

async function reportRunning(running: Running): Promise<RunningReport> {
  const { node, machine, since } = running;
  const { tables, fields } = machine.executor.declarations;
  const status = node.status({ digest: false });
  if (!forms.has(machine.spec)) forms.set(machine.spec, describeForm(machine.spec));
  return {
    since,
    revision: `${since} ${machine.rows.head.index}`,
    tables: tables.map(({ name, indexes }) => ({
      name,
      size: status.rows!.tables.find((one) => one.name === name)?.rows ?? 0,
      indexes: indexes.map((index) => index.property),
    })),
    hasFields: fields.length > 0,
    effects: status.rows!.effects?.waiting ? await listEffects(running) : [],
    rows: reportRows(combineAnswers([{ address: node.clientAddress, status }])),
    ...forms.get(machine.spec)!,
  };
}

type Form = Pick<RunningReport, 'operations' | 'sampleCaller'>;

/** Forms are cached, since a computed default would change the form at each poll of the page. */
const forms = new WeakMap<Spec, Form>();

function describeForm(spec: Spec): Form {
  const operations = (['commands', 'queries'] as const).flatMap((group) =>
    publicNames(spec[group]).map((name) => {
      const { input, examples, access } = spec[group].get(name)!;
      return {
        name,
        group,
        isForServer: access === 'server',
        sample: input ? sampleInput(input, examples) : null,
      };
    }),
  );
  const { caller } = spec;
  return { operations, sampleCaller: caller ? sampleInput(caller.schema, caller.examples) : null };
}

async function listEffects({ gateway }: Running): Promise<RunningReport['effects']> {
  const query: EffectsRequest = { effects: ['list', ''] };
  const reply = await gateway.ask({ type: 'Query', mode: 'stale', query });
  const listed = reply.type === 'Ok' ? (resultOf('effects', reply.value) as ListedEffect[]) : [];
  return listed
    .sort((one, other) => one.emittedAt - other.emittedAt)
    .slice(0, MAX_EFFECTS)
    .map(({ key, name, input, failures, error }) => ({
      key,
      name,
      input: showValue(input),
      failures,
      error: error ?? '',
    }));
}
