/**
 * Finds the state in a file of a library for ids, and writes the calls of the simulator's hooks
 * (sim/src/time/id-libraries.ts) with which its functions must begin.
 */
import type { AnyNode, CallExpression, Function as FunctionNode } from 'acorn';
import { ID_HOOKS } from '../../../../../sim/src/index.ts';
import { packageAround } from '../../../../basics/src/index.ts';
import { childrenOf, parsedFile } from '../../function-source.ts';

export interface HookCall {
  /** The body of the function. */
  readonly body: FunctionNode['body'];
  /** An expression, which does nothing outside of the simulator. Empty for a function without state. */
  readonly code: string;
  readonly isAsync: boolean;
}

/** A function, or the whole file. */
interface Scope {
  readonly node: AnyNode;
  /** Its nodes, without those inside nested functions. */
  readonly nodes: readonly AnyNode[];
  /** Its variables, with their initial values. Null stands for undefined, and 'given' for an argument. */
  readonly variables: ReadonlyMap<string, AnyNode | null | 'given'>;
  readonly outer: Scope | null;
}

export const HOOKS = `globalThis[Symbol.for('${ID_HOOKS}')]`;
/** Matches the name of a function that probably returns random values. */
const DRAWS = /rand|rng|uuid|nanoid/i;
const RANDOM_FUNCTION = /^(randomUUID|randomBytes|randomFillSync|getRandomValues)$/;

const isFunction = (node: AnyNode): node is AnyNode & FunctionNode => 'params' in node;

/** `file` must differ between the files of a process. */
export function hookCallsIn(file: string, source: string): HookCall[] {
  const program = parsedFile(source);
  if (program === null) return [];
  const textOf = ({ start, end }: AnyNode): string => source.slice(start, end);
  const scopes = scopesIn(program, null);
  if (packageAround(file) === 'bson') return hookCallsInBson(file, scopes[0]!);
  const random = partsOfRandomIds(scopes, textOf);

  return scopes.flatMap((scope) => {
    if (!isFunction(scope.node)) return [];
    // Each function that a factory returns has its own variables. A debugger may not see its name.
    const self = scope.outer && returns(scope.outer, scope.node) && scope.node.id?.name;
    const instance = self ? `typeof ${self} === 'function' ? ${self} : undefined` : '';
    const calls = [
      ...Array.from(
        random.has(scope) ? resetsIn(scope, textOf) : [],
        ([name, reset]) =>
          `reset(${JSON.stringify(`${file} ${name}`)}, () => { ${reset} }, ${instance})`,
      ),
      ...(!random.has(scope) && hasCounter(scope) ? ['noteCounter()'] : []),
      ...storedFunctionsIn(scope, textOf),
    ];
    const code = calls.map((call) => `${HOOKS}?.${call}`).join(', ');
    return [{ body: scope.node.body, code, isAsync: scope.node.async }];
  });
}

/**
 * An ObjectId has a counter, and random bytes that bson draws for the first id of a process. bson
 * counts just before it needs those bytes, so that is the moment to reset both.
 */
function hookCallsInBson(file: string, { nodes, variables }: Scope): HookCall[] {
  const bytes = variables.has('PROCESS_UNIQUE') ? 'PROCESS_UNIQUE' : 'ObjectId.PROCESS_UNIQUE';
  const reset = `${HOOKS}?.reset(${JSON.stringify(file)}, () => { ObjectId.index = 0; ${bytes} = null })`;
  const members = nodes.flatMap((one) =>
    one.type === 'ClassDeclaration' && /^(ObjectId|UUID)$/.test(one.id?.name ?? '')
      ? one.body.body
      : [],
  );
  return members.flatMap((member) => {
    if (member.type !== 'MethodDefinition') return [];
    const isCounting = member.key.type === 'Identifier' && member.key.name === 'getInc';
    return [{ body: member.value.body, code: isCounting ? reset : '', isAsync: false }];
  });
}

/**
 * The functions that take part in a call which draws random values anew. Only their variables may be
 * reset: if the random part of an id was drawn at load time, a counter is all that tells ids apart.
 */
function partsOfRandomIds(scopes: readonly Scope[], textOf: (node: AnyNode) => string): Set<Scope> {
  const functions = scopes.filter((scope) => !isModule(scope));
  const nameOf = ({ node, outer }: Scope): string | undefined =>
    [...outer!.variables].find(([, initial]) => initial === node)?.[0] ??
    (node as FunctionNode).id?.name;
  const callsIn = ({ nodes }: Scope): CallExpression[] =>
    nodes.filter((one) => one.type === 'CallExpression');
  // cuid2 exports `lazy(init)`: the function that `lazy` returns calls `init` under another name.
  const wrappedBy = ({ node, outer }: Scope): AnyNode[] => {
    const factory = !isModule(outer!) && returns(outer!, node) && nameOf(outer!);
    const calls = factory ? scopes.flatMap(callsIn) : [];
    return calls
      .flatMap(({ callee, arguments: given }) => (textOf(callee) === factory ? given : []))
      .filter(({ type }) => type === 'Identifier');
  };
  const calleesOf = (scope: Scope): string[] =>
    [...callsIn(scope).map(({ callee }) => callee), ...wrappedBy(scope)].map(textOf);
  const byName = new Map(functions.map((scope) => [nameOf(scope), scope]));
  // A reset draws if its initial value does. The name of the variable says nothing.
  const initialValuesOf = (scope: Scope): string[] =>
    Array.from(resetsIn(scope, textOf), ([name, reset]) => reset.replaceAll(name, ''));
  const drawing = new Set(
    functions.filter((scope) =>
      [...calleesOf(scope), ...initialValuesOf(scope)].some((text) => DRAWS.test(text)),
    ),
  );

  return new Set(
    functions.flatMap((caller) => {
      const reached = new Set([caller]);
      for (const scope of reached) {
        for (const name of calleesOf(scope)) reached.add(byName.get(name) ?? caller);
      }
      return [...reached].some((scope) => drawing.has(scope)) ? [...reached] : [];
    }),
  );
}

/** Whether the function counts in a variable that outlives its calls. */
const hasCounter = (scope: Scope): boolean =>
  scope.nodes.some((one) => {
    const isAddition = one.type === 'AssignmentExpression' && one.operator === '+=';
    const target = one.type === 'UpdateExpression' ? one.argument : isAddition ? one.left : null;
    if (target?.type !== 'Identifier') return false;
    const owner = lastingScopeOf(target.name, scope);
    // A counter that was given to a factory is reset by the factory's caller.
    return owner !== null && owner.variables.get(target.name) !== 'given';
  });

function scopesIn(node: AnyNode, outer: Scope | null): Scope[] {
  const within = (one: AnyNode): AnyNode[] =>
    isFunction(one) ? [one] : [one, ...childrenOf(one).flatMap(within)];
  const nodes = childrenOf(node).flatMap(within);
  const variables = new Map<string, AnyNode | null | 'given'>();
  const declare = (pattern: AnyNode, initial: AnyNode | null | 'given'): void => {
    if (pattern.type === 'Identifier') variables.set(pattern.name, initial);
    else if (pattern.type === 'AssignmentPattern') declare(pattern.left, pattern.right);
    else if (pattern.type === 'Property') declare(pattern.value, 'given');
    else for (const part of childrenOf(pattern)) declare(part, 'given');
  };
  for (const parameter of isFunction(node) ? node.params : []) declare(parameter, 'given');
  for (const one of nodes) if (one.type === 'VariableDeclarator') declare(one.id, one.init ?? null);

  const scope = { node, nodes, variables, outer };
  return [scope, ...nodes.filter(isFunction).flatMap((inner) => scopesIn(inner, scope))];
}

/** The scope that declares the variable, if the variable outlives the calls of the function `user`. */
function lastingScopeOf(name: string, user: Scope): Scope | null {
  let owner: Scope | null = user;
  while (owner !== null && !owner.variables.has(name)) owner = owner.outer;
  if (owner === null || owner === user) return null;
  return isModule(owner) || returns(owner, user.node) ? owner : null;
}

/** CommonJS code may be wrapped in a function, by its loader or by its own build. */
const isModule = ({ outer, variables }: Scope): boolean =>
  outer === null || variables.has('exports');

function returns({ node, nodes }: Scope, inner: AnyNode): boolean {
  const name = inner.type === 'FunctionDeclaration' ? inner.id?.name : undefined;
  const results = nodes.flatMap((one) => (one.type === 'ReturnStatement' && one.argument) || []);
  if (isFunction(node) && node.body === inner) return true;
  return results.some((one) => one === inner || (one.type === 'Identifier' && one.name === name));
}

/** For each variable in which the function keeps state, the statement that resets it. */
function resetsIn(scope: Scope, textOf: (node: AnyNode) => string): Map<string, string> {
  const namesIn = (nodes: readonly AnyNode[]): string[] =>
    nodes.flatMap((one) => (one.type === 'Identifier' ? one.name : []));
  const targets = scope.nodes.flatMap((one): AnyNode[] =>
    one.type === 'AssignmentExpression'
      ? [one.left]
      : one.type === 'UpdateExpression'
        ? [one.argument]
        : [],
  );
  const assigned = namesIn(targets);

  const resets = new Map<string, string>();
  // hyperid keeps state in a property of the function that its factory returns.
  if (scope.outer !== null && returns(scope.outer, scope.node)) {
    const properties = targets.filter(({ type }) => type === 'MemberExpression').map(textOf);
    for (const one of scope.outer.nodes) {
      if (one.type === 'AssignmentExpression' && properties.includes(textOf(one.left)))
        resets.set(textOf(one.left), textOf(one));
    }
  }
  for (const name of new Set(namesIn(scope.nodes))) {
    const owner = lastingScopeOf(name, scope);
    const initial = owner?.variables.get(name);
    if (owner === null || initial === undefined || initial === 'given') continue;
    // cuid2 draws its counter and its fingerprint in the default values of a factory's options.
    const isDrawnDefault =
      initial?.type === 'CallExpression' &&
      isFunction(owner.node) &&
      initial.end <= owner.node.body.start;
    // uuid keeps its last time and sequence number in `const _state = {}`.
    const isStateObject = initial !== null && /state/i.test(name) && textOf(initial) === '{}';
    if (assigned.includes(name) || isDrawnDefault)
      resets.set(name, `${name} = ${initial === null ? 'undefined' : `(${textOf(initial)})`}`);
    else if (isStateObject) resets.set(name, `for (const key in ${name}) delete ${name}[key]`);
  }
  return resets;
}

/** Finds calls such as `native.randomUUID()` of uuid, whose object has a copy of Node's function. */
function storedFunctionsIn(scope: Scope, textOf: (node: AnyNode) => string): string[] {
  return scope.nodes.flatMap((one) => {
    if (one.type !== 'CallExpression' || one.callee.type !== 'MemberExpression') return [];
    const [holder, name] = [textOf(one.callee.object), textOf(one.callee.property)];
    const isStored = RANDOM_FUNCTION.test(name) && /^\w*native\w*(\.default)?$/i.test(holder);
    return isStored ? `trapStored(${holder}, '${name}')` : [];
  });
}
