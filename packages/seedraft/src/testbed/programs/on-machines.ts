/**
 * The module `seedraft` as programs on simulated machines get it: what runs members, without the
 * simulator.
 */
export { raftifyConfig } from '../../server/compat/raftify-config.ts';
export { createNode, NodeStartError } from '../../server/create-node.ts';
