/** The code that a run is given, and the program that each machine gets from it. */
import type { ProgramsConfig } from '../define.ts';
import { resolvePath } from '../loader/paths.ts';
import { Program, type ProjectProgram } from '../loader/program.ts';
import type { ProjectCode } from '../loader/sources.ts';
import type { ServerLink } from '../servers/frames.ts';
import { ServerProgram } from '../servers/machine.ts';
import type { Copies } from './installed-files.ts';
import { type Machine, mayServeMachine, memberBundleKey } from './machines.ts';

const LOAD_BALANCER = new Program('MACHINE.balance(require);', ['MACHINE']);

export interface LoadedPrograms {
  readonly config: ProgramsConfig;
  /** The bundled programs, keyed by the file name in the config. */
  readonly programs: ReadonlyMap<string, Program>;
  /** Has all other programs. */
  readonly project?: {
    readonly code: ProjectCode;
    /** On the machines, like the paths in `files`. */
    readonly configFolder: string;
    /** The paths of the programs, by the file name in the config. */
    readonly files: Readonly<Record<string, string>>;
  };
  /** The contents of the files to install on machines. */
  readonly copies?: Copies;
  /** The real servers of this run, or their recorded replies, by machine. */
  readonly servers?: ReadonlyMap<string, ServerLink>;
}

/** The program of a machine that runs no file. */
export function readyProgramOf(
  { servers }: LoadedPrograms,
  { name, balancing, server }: Machine,
): Program | ServerProgram | null {
  if (server !== undefined) return new ServerProgram(server.definition, servers!.get(name)!);
  return balancing === undefined ? null : LOAD_BALANCER;
}

export function programOf(
  { programs, project }: LoadedPrograms,
  { args = [], cwd, files = {}, name, member }: Machine,
  file: string,
): Program | ProjectProgram {
  const bundle = programs.get(member ? memberBundleKey(member.definition, file) : file);
  if (bundle !== undefined && !(member && mayServeMachine(member.definition))) return bundle;
  const { code, configFolder } = project!;
  const start = cwd ?? (Object.keys(files).length === 0 ? '.' : '/');
  return {
    project: code,
    args,
    ...(bundle ? { bundle, file: `/${name}.js` } : { file: project!.files[file]! }),
    cwd: resolvePath(configFolder, start),
  };
}
