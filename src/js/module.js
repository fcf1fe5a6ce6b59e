// SPDX-License-Identifier: Apache-2.0
// JavaScriptCore's C interface runs scripts, and handlers are modules. So
// `import` and `export` are blanked, which leaves all else on its line.
const PACKAGE = '@aws-appsync/utils';
const HELPERS = { [`${PACKAGE}/rds`]: 'RDS', [`${PACKAGE}/ai`]: 'Bedrock' };
// What APPSYNC_JS code sees in place of the engine's globals.
const DIALECT_GLOBALS = {
  JSON: lenientJson, Promise: undefined, Function: undefined,
  globalThis: undefined,
};

// In APPSYNC_JS the text that these look for is a regular expression.
const PATTERN_METHODS = { replace: 'first', replaceAll: 'all' };
for (const [name, use] of Object.entries(PATTERN_METHODS)) {
  Object.defineProperty(Object.prototype, `$${name}`, {
    writable: true,
    value(pattern, ...rest) {
      const texts = typeof this === 'string' && typeof pattern === 'string';
      return this[name](texts ? regexOf(pattern, use, this) : pattern, ...rest);
    },
  });
}

// An imported or exported name may be written as a string.
const specifiedName = (node) => node.name ?? node.value;

function importedModule(node) {
  const from = node.source.value;
  if (from === PACKAGE) return library;
  if (from === `${PACKAGE}/dynamodb`) {
    return loadModule('./dynamodb_helpers.js').helpers;
  }
  return refuseAt(node, Object.hasOwn(HELPERS, from) ? noService(HELPERS[from])
    : `only ${PACKAGE} can be imported: bundle the rest`);
}

function takeImport(node, scope) {
  const members = importedModule(node);
  if (node.type !== 'ImportDeclaration') return; // a re-export binds nothing
  for (const { local, imported } of node.specifiers) {
    const name = imported ? specifiedName(imported) : 'default';
    scope[local.name] = name === 'default' ? members : members[name];
  }
}

// The variables that a declaration or a destructuring pattern binds.
function boundNames(node) {
  if (!node) return [];
  if (node.type === 'Identifier') return [node.name];
  return (node.declarations ?? node.properties ?? node.elements ??
    [node.id ?? node.value ?? node.left ?? node.argument]).flatMap(boundNames);
}

// [name, variable] of each.
function exportsOf({ declaration, specifiers }) {
  return declaration
    ? boundNames(declaration).map((name) => [name, name])
    : specifiers.map(({ exported, local }) =>
      [specifiedName(exported), local.name]);
}

// Leaves a named declaration as it is, and makes the rest an expression.
function blankDefault({ start, end, declaration }, code, text, blank) {
  const [, keyword] = acorn.tokenizer(code.slice(start, declaration.start),
    { ecmaVersion: 'latest' });
  blank(start, start + keyword.end);
  if (!declaration.id || !declaration.type.endsWith('Declaration')) {
    text.splice(start + 1, 2, '0', ',');
    text[end - 1] += ';';
  }
}

// Turns a call of replace() into one of $replace(), also as ['replace']().
function usePatternMethod({ type, callee }, text) {
  if (type !== 'CallExpression' || !callee.property) return;
  const { computed, property } = callee;
  const name = computed
    ? property.value ??
      (property.quasis?.length === 1 && property.quasis[0].value.cooked)
    : property.name;
  if (Object.hasOwn(PATTERN_METHODS, name)) {
    text[property.start - (computed ? 0 : 1)] += '$';
  }
}

// A function that runs the module anew and returns its handlers: as at AWS, no
// variable outlives an invocation.
function compile(code, anySyntax) {
  const tree = acorn.parse(code,
    { ecmaVersion: 'latest', sourceType: 'module', locations: true });
  const scope = { ...library, console, ...!anySyntax && DIALECT_GLOBALS };
  const text = code.replace(/^#!/, '//').split('');
  const exported = new Map();
  const nodes = [];
  let byDefault = null;
  const blank = (from, to) => {
    for (let i = from; i < to; i++) text[i] = text[i] === '\n' ? '\n' : ' ';
    text[from] = ';';
  };

  for (const node of tree.body) {
    if (node.source) {
      takeImport(node, scope);
      blank(node.start, node.end);
    } else if (node.type === 'ExportNamedDeclaration') {
      exportsOf(node).forEach((pair) => exported.set(...pair));
      blank(node.start, node.declaration?.start ?? node.end);
    } else if (node.type === 'ExportDefaultDeclaration') {
      byDefault = node;
      blankDefault(node, code, text, blank);
    }
  }
  if (byDefault && !exported.has('onPublish') && !exported.has('onSubscribe')) {
    refuseAt(byDefault, 'export onPublish or onSubscribe by name');
  }
  walk(tree, (node) => nodes.push(node));
  checkServices(nodes);
  if (!anySyntax) {
    checkDialect(nodes);
    nodes.forEach((node) => usePatternMethod(node, text));
  }
  const make = hostEvaluate(
    `"use strict"; (${Object.keys(scope)}) => () => {\n${text.join('')}\n;` +
    `return { onPublish: ${exported.get('onPublish')}, ` +
    `onSubscribe: ${exported.get('onSubscribe')} } }`)(...Object.values(scope));

  return { make, exported: [...exported.keys()] };
}
