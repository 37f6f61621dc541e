/**
 * `replay --break-at` stops here when it replays seedraft's Raft or a user's state machine.
 * Protocols have their own breakpoint.
 */

/**
 * The arguments exist to be inspected in the debugger: the event's number, and either the members
 * or, in a run without a cluster, the current step.
 */
export function stopInDebugger(_event: number, _subject: unknown): void {
  // The event is about to run. Enable the breakpoints in your code, and continue.
  // biome-ignore lint/suspicious/noDebugger: `replay --break-at` stops here.
  debugger;
}
