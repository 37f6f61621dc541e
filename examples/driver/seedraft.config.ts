import { kv } from 'seedraft/check';
import { defineConfig, program } from 'seedraft/programs';

/** Short timeouts and small limits bring elections and snapshots into a run of a few seconds. */
const RAFT = {
  electionTimeoutMin: 150,
  electionTimeoutMax: 300,
  heartbeatInterval: 50,
  maxEntryBytes: 256,
  maxUncommittedBytes: 1024,
  maxLogBytes: 2048,
  snapshotChunkBytes: 32,
};

const env = {
  PEERS: 'node-1:7000,node-2:7000,node-3:7000',
  LISTEN: '0.0.0.0',
  PORT: '80',
  DATA: '/data',
  RAFT: JSON.stringify(RAFT),
};

export default defineConfig({
  programs: { node: program('./main.js', { instances: 3, env }) },
  client: './client.js',
  raft: true,
  model: kv(),
});
