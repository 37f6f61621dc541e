/** What `seedraft` resolves to in programs on simulated machines: members, but no simulator. */
export { defineMachine, RejectedError, reject } from '#machine';
export { raftifyConfig } from '#server/compat/raftify-config';
export { createNode, NodeStartError } from '#server/create-node';
