// SPDX-License-Identifier: Apache-2.0
// What APPSYNC_JS does not have ("runtime features" in AWS's guide), and what
// weir has not of AWS, found in a syntax tree before any of it runs.
const REFUSED = {
  TryStatement: 'try',
  ThrowStatement: 'throw',
  WhileStatement: 'while',
  DoWhileStatement: 'do',
  ForStatement: 'for (;;)',
  ContinueStatement: 'continue',
  LabeledStatement: 'a label',
  ClassDeclaration: 'class',
  ClassExpression: 'class',
  AwaitExpression: 'await',
  ImportExpression: 'import()',
};
const REFUSED_OPERATORS = ['++', '--', '~', 'in'];
const REFUSED_GLOBALS = ['Promise', 'Function', 'eval', 'globalThis'];
const REFUSED_METHODS = ['apply', 'bind', 'call'];
const TAKE_FUNCTIONS = ['every', 'filter', 'find', 'findIndex', 'findLast',
  'findLastIndex', 'flatMap', 'forEach', 'map', 'reduce', 'reduceRight',
  'some'];
const MISSING_UTILS = ['rds', 'transform', 'xml'];

function refuseAt(node, message) {
  throw Object.assign(new SyntaxError(message), { loc: node.loc.start });
}

// Calls visit(node) for all, each of which knows its `parent`.
function walk(node, visit) {
  visit(node);
  for (const child of Object.values(node).flat()) {
    if (typeof child?.type === 'string') {
      Object.defineProperty(child, 'parent',
        { value: node, configurable: true });
      walk(child, visit);
    }
  }
}

const isFunction = (node) => node.type.includes('Function');
const keyOf = (node) => node.key?.name ?? node.key?.value;
const methodOf = (node) =>
  node.type === 'CallExpression' && !node.callee.computed
    ? node.callee.property?.name : undefined;

// Whether an identifier stands for a variable, and not for a member.
const isVariable = (node) => node.type === 'Identifier' &&
  (node.parent.computed || node.parent.shorthand ||
   (node.parent.key !== node && node.parent.property !== node));

function around(node, test) {
  const { parent } = node;
  return !parent || test(parent) ? parent : around(parent, test);
}

// The function that an identifier stands for, where that is plain to see.
function functionOf(identifier) {
  const { name } = identifier;
  const binds = (pattern) => {
    let found = false;
    walk(pattern, (n) => { found ||= n.name === name && isVariable(n); });
    return found;
  };
  for (let scope = identifier; name && scope; scope = scope.parent) {
    if (scope.params?.some(binds)) return undefined;
    const declared = [scope.left ?? [], scope.body ?? []].flat()
      .map((statement) => statement.declaration ?? statement)
      .flatMap((statement) => statement.declarations ?? statement)
      .find((declaration) => declaration.id && binds(declaration.id));
    const value = declared?.init ?? declared;
    if (value) return isFunction(value) ? value : undefined;
    if (isFunction(scope) && scope.id?.name === name) return scope;
  }
  return undefined;
}

function isHandedOn(node) {
  const { parent } = node;
  const passed = parent?.arguments?.includes(node);
  if (passed && TAKE_FUNCTIONS.includes(methodOf(parent))) return false;
  return (passed || parent?.type === 'ReturnStatement' ||
          parent?.type === 'ArrayExpression' ||
          (parent?.type === 'AssignmentExpression' && parent.right === node) ||
          (parent?.expression === true && parent.body === node)) &&
    (isFunction(node) || functionOf(node));
}

// What AWS refuses of this node, in words; else something false.
function offence(node) {
  return REFUSED[node.type] ||
    (REFUSED_OPERATORS.includes(node.operator) && node.operator) ||
    (node.async && 'async') ||
    (node.generator && 'a generator') ||
    (node.regex && 'a regular expression literal') ||
    (REFUSED_GLOBALS.includes(node.name) && isVariable(node) && node.name) ||
    (REFUSED_METHODS.includes(methodOf(node)) && `${methodOf(node)}()`) ||
    (isHandedOn(node) && 'a function as a value');
}

// The first call that leads back to a function that it stands in. To give a
// function to map() by name is to call it.
function findRecursion(nodes) {
  const calls = nodes.filter((node) => node.type === 'CallExpression')
    .flatMap((node) => [node.callee, ...node.arguments]
      .map((name) =>
        ({ node, to: name.type === 'Identifier' && functionOf(name) })))
    .filter((call) => call.to);
  const states = new Map();
  const search = (from) => {
    states.set(from, 'open');
    for (const { node, to } of calls) {
      if (node.start < from.start || node.end > from.end) continue;
      const inner = around(node, (n) => isFunction(n) && !n.parent.arguments);
      if (inner !== from) continue;
      const found = states.has(to)
        ? states.get(to) === 'open' && node : search(to);
      if (found) return found;
    }
    states.set(from, 'done');
    return undefined;
  };
  return calls.reduce((found, { to }) =>
    found || (!states.has(to) && search(to)), undefined);
}

function checkDialect(nodes) {
  const found = nodes.find(offence) ?? findRecursion(nodes);
  if (found) {
    refuseAt(found, `${offence(found) || 'recursion'} is not APPSYNC_JS, ` +
      'and AWS would refuse it; any_syntax allows it');
  }
}

// Whether request() returns this object as it stands.
function isRequest(node) {
  if (node.type !== 'ObjectExpression') return false;
  const owner = around(node, isFunction);
  return (node.parent === owner || node.parent.type === 'ReturnStatement') &&
    (owner.id?.name ?? owner.parent.id?.name ?? keyOf(owner.parent)) ===
      'request';
}

function checkServices(nodes) {
  for (const node of nodes) {
    const missing = isRequest(node) && missingService(Object.fromEntries(
      node.properties.map((p) => [keyOf(p), p.value?.value ?? true])));
    if (missing) refuseAt(node, missing);
    if (node.object?.name === 'util' &&
        MISSING_UTILS.includes(node.property?.name)) {
      refuseAt(node, `weir does not support util.${node.property.name}`);
    }
  }
}
