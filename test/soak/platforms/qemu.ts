/** Node for Linux on arm64 under qemu. It needs Debian's qemu-user and mmdebstrap, and micromamba. */
import { spawn } from 'node:child_process';
import { existsSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { ENVIRONMENT, type Platform, Started, tool } from './platform.ts';

/** `folder` keeps the installation for later runs. */
export function qemu(folder: string): Platform {
  const root = path.join(folder, 'root');
  const node = path.join(root, 'opt/node/bin/node');
  if (!existsSync(node)) unpackNode(root);
  // A child of qemu runs on the host's processor.
  const esbuild = path.join(ROOT, 'node_modules/@esbuild/linux-x64/bin/esbuild');
  const env = { ...ENVIRONMENT, ESBUILD_BINARY_PATH: esbuild, NODE_EXTRA_CA_CERTS: '' };
  const flags = ['-cpu', 'cortex-a72', '-L', root, node];
  return {
    npmFlags: ['--os=linux', '--cpu=arm64'],
    start: (cwd, args) => new Started(spawn('qemu-aarch64', [...flags, ...args], { cwd, env })),
  };
}

/** The C library is Debian's, from the mirror of the host. Node is conda-forge's. */
function unpackNode(root: string): void {
  const [mirror] = tool('.', 'apt-get', 'indextargets', '--format', '$(REPO_URI)').split('\n');
  const source = `deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror} trixie main`;
  const flags = [
    '--variant=extract',
    '--architectures=arm64',
    '--include=libc6',
    '--skip=check/qemu',
  ];
  tool('.', 'mmdebstrap', ...flags, 'trixie', root, source);
  if (!existsSync(path.join(root, 'lib'))) symlinkSync('usr/lib', path.join(root, 'lib'));
  const channel = ['--override-channels', '--channel=conda-forge', '--platform=linux-aarch64'];
  tool(root, 'micromamba', 'create', '--yes', '--prefix=./opt/node', ...channel, 'nodejs=26');
}
