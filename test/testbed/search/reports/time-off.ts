// Employees get 24 days of leave each year. With the bug, declining a request that was charged to
// the previous year credits its days to the new one, so an employee can have more than 24.
// The report is https://github.com/joshsoftware/intranet/issues/325.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Employee = { name: string; available: number };
type Status = 'pending' | 'approved' | 'declined';
type Leave = { employee: string; from: string; to: string; chargedTo: number; status: Status };

const ALLOWANCE = 24;
const leaveId = z.int().positive();
const daysOf = ({ from, to }: { from: string; to: string }) =>
  (Date.parse(to) - Date.parse(from)) / 86_400_000 + 1;

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'time-off',
    state: () => ({
      employees: table<string, Employee>(),
      leaves: table<number, Leave>()
        .index('employee', ({ employee }) => employee)
        .index('pending', ({ status, from }) => (status === 'pending' ? from : undefined)),
      year: 2025,
    }),
    caller: {
      schema: z.object({ id: z.string().min(1).max(64), role: z.enum(['staff', 'manager', 'hr']) }),
      fromToken: (id) => ({ id, role: id === 'hr' || id === 'manager' ? id : 'staff' }),
    },
    commands: {
      join: {
        input: z.object({ name: z.string().min(1).max(100) }),
        run({ employees }, { name }, { caller }) {
          if (!caller) return reject('LOG_IN');
          if (employees.has(caller.id)) return reject('EXISTS');
          employees.set(caller.id, { name, available: ALLOWANCE });
        },
      },
      request: {
        input: z.object({ from: z.iso.date(), to: z.iso.date() }),
        run({ employees, leaves, year }, { from, to }, { caller }) {
          const employee = caller && employees.get(caller.id);
          if (!caller || !employee) return reject('NO_EMPLOYEE');
          if (from > to) return reject('BAD_PERIOD');
          const others = leaves.by.employee
            .getAll(caller.id)
            .filter((l) => l.status !== 'declined');
          if (others.some((other) => other.from <= to && from <= other.to))
            return reject('OVERLAP');
          employee.available -= daysOf({ from, to });
          if (employee.available < 0) return reject('NO_DAYS_LEFT');
          const leaveId = leaves.size + 1;
          leaves.set(leaveId, {
            employee: caller.id,
            from,
            to,
            chargedTo: year,
            status: 'pending',
          });
          return { leaveId };
        },
      },
      approve: {
        input: z.object({ leaveId }),
        run({ leaves }, { leaveId }, { caller }) {
          if (!caller || caller.role === 'staff') return reject('FORBIDDEN');
          const leave = leaves.get(leaveId);
          if (leave?.status !== 'pending') return reject('NOT_PENDING');
          if (leave.employee === caller.id) return reject('OWN_REQUEST');
          leave.status = 'approved';
        },
      },
      decline: {
        input: z.object({ leaveId }),
        run({ employees, leaves, year }, { leaveId }, { caller }) {
          if (!caller || caller.role === 'staff') return reject('FORBIDDEN');
          const leave = leaves.get(leaveId);
          if (leave?.status !== 'pending') return reject('NOT_PENDING');
          leave.status = 'declined';
          if (hasBug || leave.chargedTo === year) {
            employees.get(leave.employee)!.available += daysOf(leave);
          }
        },
      },
      closeYear: {
        input: z.object({ year: z.int().min(2000).max(2100) }),
        run(state, { year }, { caller }) {
          if (caller?.role !== 'hr') return reject('FORBIDDEN');
          if (year !== state.year) return reject('NOT_THE_OPEN_YEAR');
          state.year += 1;
          for (const employee of state.employees.values()) employee.available = ALLOWANCE;
        },
      },
    },
    queries: {
      me: ({ employees, year }, _, { caller }) => caller && { year, ...employees.get(caller.id) },
      inbox: ({ leaves }, _, { caller }) =>
        caller && caller.role !== 'staff' ? [...leaves.by.pending.entries({ limit: 50 })] : [],
    },
    invariants: {
      'available days are within the allowance': ({ employees }) =>
        [...employees.values()].every(({ available }) => available >= 0 && available <= ALLOWANCE),
      'every leave belongs to an employee': ({ employees, leaves }) =>
        [...leaves.values()].every(({ employee }) => employees.has(employee)),
    },
  });
