/** Node for Linux on arm64 under qemu. It needs Debian's qemu-user and libc6-arm64-cross. */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { ENVIRONMENT, installNode, type Platform, Started } from './platform.ts';

/** `folder` keeps the installation for later runs. */
export function qemu(folder: string): Platform {
  const node = path.join(folder, 'node/bin/node');
  if (!existsSync(node)) installNode(path.join(folder, 'node'), 'linux-aarch64');
  // A child of qemu runs on the host's processor.
  const esbuild = path.join(ROOT, 'node_modules/@esbuild/linux-x64/bin/esbuild');
  const env = { ...ENVIRONMENT, ESBUILD_BINARY_PATH: esbuild, NODE_EXTRA_CA_CERTS: '' };
  const flags = ['-cpu', 'cortex-a72', '-L', '/usr/aarch64-linux-gnu', node];
  return {
    npmFlags: ['--os=linux', '--cpu=arm64'],
    start: (cwd, args) => new Started(spawn('qemu-aarch64', [...flags, ...args], { cwd, env })),
  };
}
