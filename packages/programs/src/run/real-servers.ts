/**
 * The real servers of a config. They are set up at first use, and then serve all runs of a thread.
 */
import path from 'node:path';
import type { ProgramDefinition, ProgramsConfig } from '../define.ts';
import type { Image } from '../kernel/image.ts';
import { resolvePath } from '../loader/paths.ts';
import type { ProjectCode } from '../loader/sources.ts';
import { ServerError, type ServerLink } from '../servers/frames.ts';
import { KINDS } from '../servers/kinds/index.ts';
import { ServerProgram } from '../servers/machine.ts';
import type { Driver } from '../servers/real/driver.ts';
import { findInstallation } from '../servers/real/installation.ts';
import { buildNative } from '../servers/real/native.ts';
import { type InstalledServer, startDriver, templateOf } from '../servers/real/templates.ts';
import { saveReplies, Transcript } from '../servers/transcript.ts';
import { type Machine, machinesOf } from './machines.ts';
import { runSetupProgram } from './setup-program.ts';

export interface ServersProject {
  readonly code: ProjectCode;
  /** The config's folder on the machines, and on this computer. */
  readonly configFolder: string;
  readonly realFolder: string;
}

type NamedServer = NonNullable<Machine['server']>;

interface Prepared {
  readonly server: InstalledServer;
  driver: Driver;
  readonly template: string;
}

const RANDOMIZED =
  'this system does not let address randomization (ASLR) be switched off, so a database server may give different replies for the same seed, such as the memory figures of INFO. In Docker, start the container with --security-opt seccomp=unconfined';

export class RealServers {
  readonly #machines: readonly Machine[];
  readonly #sharedLocalhost: boolean | undefined;
  readonly #project: ServersProject;
  /** By machine. */
  readonly #prepared = new Map<string, Prepared>();
  #transcripts = new Map<string, Transcript>();

  constructor(config: ProgramsConfig, project: ServersProject) {
    this.#machines = machinesOf(config).filter(({ server }) => server !== undefined);
    this.#project = project;
    this.#sharedLocalhost = config.sharedLocalhost;
  }

  /** Compiles, finds and sets up whatever is not cached. Returns warnings. Throws ServerError. */
  async prepare(): Promise<readonly string[]> {
    const missing = this.#machines.filter(({ name }) => !this.#prepared.has(name));
    const native = missing.length === 0 ? null : buildNative();
    for (const { name, server: named } of missing) {
      try {
        const { definition } = named!;
        const bin = definition.bin && path.resolve(this.#project.realFolder, definition.bin);
        const installation = findInstallation(KINDS[definition.kind], bin);
        const server = { definition, installation, native: native! };
        const template = await templateOf(server, {
          image: this.#project.code.image,
          packages: this.#project.code.packages,
          configFolder: this.#project.configFolder,
          run: (program, image, link) => this.#runSetup(named!, program, image, link),
        });
        this.#prepared.set(name, { server, template, driver: startDriver(server, template) });
      } catch (error) {
        if (!(error instanceof ServerError)) throw error;
        throw new ServerError(`programs.${named!.name}: ${error.message}`);
      }
    }
    return [...this.#prepared.values()].some(({ driver }) => !driver.hasFixedAddresses)
      ? [RANDOMIZED]
      : [];
  }

  async #runSetup(
    { name, definition }: NamedServer,
    step: ProgramDefinition,
    image: Image,
    link: ServerLink,
  ): Promise<void> {
    const { configFolder, code } = this.#project;
    // A new resolver reads everything again, so that the image learns of it.
    const project = code.on(image);
    const file = project.resolver.resolve(resolvePath(configFolder, step.file), '/', 'import');
    if (file === null) {
      throw new ServerError(
        `the setup ${step.file} does not exist. Paths are relative to the config`,
      );
    }

    const program = {
      project,
      file,
      args: step.args ?? [],
      cwd: resolvePath(configFolder, step.cwd ?? '.'),
    };
    const server = new ServerProgram(definition, link);
    await runSetupProgram({
      name,
      server,
      file: step.file,
      program,
      env: step.env,
      sharedLocalhost: this.#sharedLocalhost,
    });
  }

  /** Returns the servers for a new run, by machine. Throws ServerError. */
  async begin(): Promise<ReadonlyMap<string, ServerLink>> {
    await this.prepare();
    this.#transcripts = new Map();
    for (const [name, prepared] of this.#prepared) {
      if (prepared.driver.isClosed)
        prepared.driver = startDriver(prepared.server, prepared.template);
      this.#transcripts.set(name, new Transcript(prepared.driver));
    }
    return this.#transcripts;
  }

  /** Sends the requests of the latest run again. Describes a server that answers differently. */
  verify(onStep: () => void): string | null {
    for (const [name, transcript] of this.#transcripts) {
      const { server, driver } = this.#prepared.get(name)!;
      const difference = driver.isClosed ? null : transcript.repeat(onStep);
      if (difference === null) continue;
      const { version, executable } = server.installation;
      return `${name} (${version}, ${executable}) gave different replies when it was sent the same requests again: ${difference}. Use a build that docs/services/databases.md lists, and avoid extensions and queries that read from the real host`;
    }
    return null;
  }

  /** What the run folder of the latest run keeps. Null without servers. */
  saved(): {
    readonly versions: Readonly<Record<string, string>>;
    readonly replies: Uint8Array;
  } | null {
    if (this.#transcripts.size === 0) return null;
    const versions = [...this.#prepared].map(([name, { server }]) => [
      name,
      server.installation.version,
    ]);
    return { versions: Object.fromEntries(versions), replies: saveReplies(this.#transcripts) };
  }
}
