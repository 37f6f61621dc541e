/**
 * The entry point of the thread in which programs run; runs only as compiled code. The thread that
 * asked waits (remote.ts).
 */
import { pathToFileURL } from 'node:url';
import { type MessagePort, workerData } from 'node:worker_threads';
import type { ProgramsConfig } from 'seedraft/programs';
import type { RecordedEvent } from 'seedraft/sim';
import { drive, Program, ProgramRecorder, ProgramsSystem } from '#programs';
import { Run, rangeOf } from '#simulator';
import { runBundle } from '../config/load.ts';
import type { Added } from './bundle.ts';
import { type Answer, notify, type Told, type Wanted, type Work } from './work.ts';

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

async function perform({ plan, options, isRecorded }: Wanted): Promise<Answer> {
  try {
    const loaded = await loading;
    const told: Told[] = [];
    const system = new ProgramsSystem(plan, loaded, options);
    const { world } = system;
    const onFault = (...fault: Told['fault']): void => void told.push({ at: world.now, fault });
    const range = rangeOf(options.record?.trace);
    const recorder = isRecorded || range !== null ? new ProgramRecorder(plan, system) : null;
    const witnesses = () => recorder?.observers() ?? [];
    const observers = () => [{ onFault }];
    const run = new Run(plan, { ...options, witnesses, observers }, () => system);
    const result = await drive(world, () => run.step());
    const recording = recorder?.recording(result) ?? null;
    if (range === null || recording === null) return { result, told, recording };
    const trace = recording.events.slice(range.from, range.to).flatMap(linesOf);
    return { result: { ...result, trace }, told, recording: isRecorded ? recording : null };
  } catch (error) {
    return { error: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}

/** In the form of other traces. */
function linesOf({ number, time, what, did }: RecordedEvent): readonly string[] {
  const at = `#${number} t=${(time / 1e6).toFixed(6)}`;
  const lines = new Set([what, ...did.map(({ line }) => line)]);
  return [...lines].map((line) => `${at} ${line}`.trimEnd());
}

function answer(given: Answer): void {
  port.postMessage(given);
  notify(signal);
}

port.on('message', (wanted: Wanted) => void perform(wanted).then(answer));
