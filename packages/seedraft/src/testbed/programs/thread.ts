/**
 * The entry point of the thread in which programs run. It runs only as compiled code. The caller is
 * in remote.ts.
 */
import { pathToFileURL } from 'node:url';
import { type MessagePort, workerData } from 'node:worker_threads';
import type { ProgramsConfig } from 'seedraft/programs';
import type { RecordedEvent } from 'seedraft/sim';
import { drive, Program, ProgramRecorder, ProgramsSystem } from '#programs';
import { Run, rangeOf } from '#simulator';
import { runBundle } from '../config/load.ts';
import type { Added } from './bundle.ts';
import { type Answer, type FaultEvent, notify, type RunRequest, type Work } from './work.ts';

const { bundle, port, signal } = workerData as Work & { readonly port: MessagePort };

async function load() {
  const config = (await runBundle(bundle)) as ProgramsConfig;
  const { seedraftPrograms, seedraftFiles } = (await import(
    pathToFileURL(bundle.module).href
  )) as Added;
  const programs = new Map(
    Object.entries(seedraftPrograms).map(([file, text]) => [
      file,
      new Program(text, ['SEEDRAFT', 'MACHINE']),
    ]),
  );
  return { config, programs, copies: seedraftFiles };
}

const loading = load();

async function execute({ plan, options, isRecorded }: RunRequest): Promise<Answer> {
  try {
    const loaded = await loading;
    const faults: FaultEvent[] = [];
    const system = new ProgramsSystem(plan, loaded, options);
    const { world } = system;
    const onFault = (...fault: FaultEvent['fault']): void =>
      void faults.push({ at: world.now, fault });
    const range = rangeOf(options.record?.trace);
    const recorder = isRecorded || range !== null ? new ProgramRecorder(plan, system) : null;
    const earlyObservers = () => recorder?.observers() ?? [];
    const observers = () => [{ onFault }];

    const run = new Run(plan, { ...options, earlyObservers, observers }, () => system);
    const result = await drive(world, () => run.step());

    const recording = recorder?.recording(result) ?? null;
    if (range === null || recording === null) return { result, faults, recording };
    const trace = recording.events.slice(range.from, range.to).flatMap(linesOf);
    return { result: { ...result, trace }, faults, recording: isRecorded ? recording : null };
  } catch (error) {
    return { error: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}

/** Formats an event like the lines of other traces. */
function linesOf({ number, time, what, did }: RecordedEvent): readonly string[] {
  const at = `#${number} t=${(time / 1e6).toFixed(6)}`;
  const lines = new Set([what, ...did.map(({ line }) => line)]);
  return [...lines].map((line) => `${at} ${line}`.trimEnd());
}

function answer(given: Answer): void {
  port.postMessage(given);
  notify(signal);
}

port.on('message', (request: RunRequest) => void execute(request).then(answer));
