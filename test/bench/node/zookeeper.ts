/** Debian's ZooKeeper as a contestant for puts. Its reads are not linearizable. */
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { freePorts } from '../../node/free-ports.ts';
import type { Contestant } from './cluster.ts';
import { MeasuredProcess } from './processes.ts';

export const ZOOKEEPER_APT = 'apt-get install -y zookeeper default-jdk-headless';
const JAR = '/usr/share/java/zookeeper.jar';
const JAVA_FLAGS = ['-Xmx1g', '-cp', `${JAR}:/usr/share/java/slf4j-nop.jar`];
const HOST = '127.0.0.1';
const IDS = [1, 2, 3];

/** Returns null if it, or the compiler for its load generator, is not installed. */
export function zookeeperVersion(): string | null {
  if (!existsSync(JAR) || spawnSync('javac', ['-version']).status !== 0) return null;
  const args = [...JAVA_FLAGS, 'org.apache.zookeeper.Version'];
  const { stdout } = spawnSync('java', args, { encoding: 'utf8' });
  return `ZooKeeper ${/\d+\.\d+\.\d+/.exec(stdout)?.[0]}`;
}

export const ZOOKEEPER: Contestant = {
  name: 'zookeeper',
  operations: ['puts', 'unshared puts'],
  callsLeader: true,
  load: {
    file: 'java',
    args: [...JAVA_FLAGS, path.join(ROOT, 'test/bench/node/zookeeper-load/Load.java')],
  },
  connections: () => 1,
  async members(folder) {
    const first = await freePorts(3 * IDS.length);
    const port = (id: number, offset: number): number => first + 3 * (id - 1) + offset;
    return IDS.map((id) => {
      const home = path.join(folder, `n${id}`);
      const file = path.join(home, 'zoo.cfg');
      const args = [...JAVA_FLAGS, 'org.apache.zookeeper.server.quorum.QuorumPeerMain', file];
      const member = new MeasuredProcess(`${HOST}:${port(id, 0)}`, { file: 'java', args }, home);
      const settings = [
        // These three are those of its sample configuration.
        'tickTime=2000',
        'initLimit=10',
        'syncLimit=5',
        'forceSync=yes',
        'maxClientCnxns=0',
        'admin.enableServer=false',
        `dataDir=${home}`,
        `clientPortAddress=${HOST}`,
        `clientPort=${port(id, 0)}`,
        ...IDS.map((other) => `server.${other}=${HOST}:${port(other, 1)}:${port(other, 2)}`),
      ];
      writeFileSync(file, settings.join('\n'));
      writeFileSync(path.join(home, 'myid'), `${id}`);
      return member;
    });
  },
};
