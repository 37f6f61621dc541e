/** What each check of the rule MACHINE promises, in one sentence. Ids never change. */
export const MACHINE_PROMISES = {
  'MACHINE.invariant':
    'The invariants hold in the initial state, and after every command and timer.',
  'MACHINE.rule': 'With tables, the rules of the config hold for every command, query and timer.',
  'MACHINE.module-state': 'The same operation in the same state has the same outcome.',
  'MACHINE.reducer': 'A command changes the state in place, instead of returning a new one.',
  'MACHINE.rejection': 'A rejected command has changed nothing.',
  'MACHINE.query': 'A query changes nothing.',
  'MACHINE.value': 'States and results hold only values that can be stored.',
  'MACHINE.ambient':
    'The machine does no I/O, and does not use the system clock, random numbers, or timers such as `setTimeout`. With tables, handlers may use the clock and random numbers.',
  'MACHINE.host': 'An operation has the same outcome in every time zone and locale.',
  'MACHINE.prototype': 'No input makes the machine change a built-in object.',
  'MACHINE.promise':
    'A promise that a handler leaves behind does not use the state, and has no unhandled error.',
  'MACHINE.date': 'Without tables, the machine does not take the cluster time for a date.',
  'MACHINE.upgrade':
    'Every operation that the earlier version of the machine accepts behaves the same in the current version. With tables, rows can be migrated, and each version can handle the rows that it reads during the upgrade.',
  'MACHINE.effect':
    'When an effect finishes, the schema of its `onResult` command accepts the `{ input, result }` of that effect, and no unique index refuses it for ever.',
  'MACHINE.idempotent':
    'An effect that calls an external system twice passes its idempotency key, or is idempotent.',
  'MACHINE.index': 'The entries of an index are what its function returns for the rows.',
  'MACHINE.limit': 'No operation on tables exceeds a limit.',
  'MACHINE.transaction':
    'With tables, an operation has the same outcome when the simulator runs it again on the committed rows.',
  'MACHINE.snapshot': 'A machine that restored a snapshot behaves like one that did not.',
  'MACHINE.exception': 'No function of the machine throws.',
} as const;

export type MachineCheckId = keyof typeof MACHINE_PROMISES;
