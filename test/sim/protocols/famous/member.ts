/** Helpers for writing the members and the schedules of the protocols in this folder. */

/** Makes a member from a handler for each type of input and message. */
export const memberOf = (create) => (ports) => {
  let effects = {};
  const persist = () => {
    effects.persist ??= { send: [] };
    return effects.persist;
  };
  const copies = (names, message) => [names].flat().map((to) => ({ to, message }));
  const handlers = create(ports, {
    others: ports.members.filter((one) => one !== ports.name),
    majority: Math.floor(ports.members.length / 2) + 1,
    send: (names, message) => effects.send.push(...copies(names, message)),
    sendWhenDurable: (names, message) => persist().send.push(...copies(names, message)),
    write: (key, value) => {
      persist().records = { ...persist().records, [key]: value };
    },
    reply: (reply) => effects.replies.push(reply),
    wakeIn: (least, most = least) => {
      effects.deadline = now + ports.draw.integer(least, most);
    },
  });
  let now = 0;
  return {
    state: handlers.state,
    step(input) {
      now = input.at;
      effects = { send: [], replies: [] };
      const { from, message, request } = input;
      handlers[(message ?? input).type]?.(message ?? request, from);
      return effects;
    },
  };
};

/** A log whose changes are one record each, so that a crash cannot tear them. */
export function storedLog(records, write) {
  const log = [];
  let changes = 0;
  const apply = ({ start, entries }) => {
    log.length = start;
    log.push(...entries);
    changes += 1;
  };
  while (records.has(`log/${changes}`)) apply(records.get(`log/${changes}`));
  const replaceFrom = (start, entries) => {
    write(`log/${changes}`, { start, entries });
    apply({ start, entries });
  };
  return { log, replaceFrom };
}

const onDisks = new WeakMap();

/** The log in the records of a disk. Each call reads only the changes that are new. */
export function logOnDisk(records) {
  const disk = onDisks.getOrInsert(records, { log: [], changes: 0 });
  for (; records.has(`log/${disk.changes}`); disk.changes += 1) {
    const { start, entries } = records.get(`log/${disk.changes}`);
    disk.log.splice(start, Infinity, ...entries);
  }
  return disk.log;
}

/** Clients' requests that wait until the log is committed up to their entries. */
export function waitingRequests(reply) {
  const waiting = [];
  return {
    add: (request, length) => waiting.push({ request, length }),
    clear: () => waiting.splice(0),
    answerUpTo(commit) {
      while (waiting[0]?.length <= commit) reply({ request: waiting.shift().request });
    },
  };
}

export const committed = ({ log, commit }) => ({ entries: log, first: 1, last: commit });
export const appends = () => ({ next: (draw) => ({ f: 'append', input: draw.id }) });

/** The steps of a schedule, from text in which line breaks and semicolons separate them. */
export const steps = (text) => text.trim().split(/\s*[;\n]\s*/);

/**
 * Returns the steps that deliver the latest message of type `question` from `from` to each of
 * `peers`, and each one's reply of type `answer` back.
 */
export const exchange = (from, peers, question, answer) =>
  peers
    .split(' ')
    .map((to) => `deliver ${from}->${to} ${question}; deliver ${to}->${from} ${answer}`)
    .join('\n');
