// SPDX-License-Identifier: Apache-2.0
// JavaScriptCore's C interface runs scripts, and handlers are modules. So
// `import` and `export` are blanked, which leaves all else on its line.
const PACKAGE = '@aws-appsync/utils';
const HELPERS = { dynamodb: 'DynamoDB', rds: 'RDS', ai: 'Bedrock' };

// In APPSYNC_JS the text that these look for is a regular expression.
const PATTERN_METHODS = { replace: 'first', replaceAll: 'all' };
for (const [name, use] of Object.entries(PATTERN_METHODS)) {
  Object.defineProperty(Object.prototype, `$${name}`, {
    writable: true,
    value(pattern, ...rest) {
      const texts = typeof this === 'string' && typeof pattern === 'string';
      return this[name](
        texts ? javaPattern(pattern, use, this) : pattern, ...rest);
    },
  });
}

function takeImport(node, scope) {
  const from = node.source.value;
  if (from !== PACKAGE || node.type !== 'ImportDeclaration') {
    const service = HELPERS[from.slice(PACKAGE.length + 1)];
    refuseAt(node, service ? noService(service)
      : `only ${PACKAGE} can be imported: bundle the rest`);
  }
  for (const { local, imported } of node.specifiers) {
    scope[local.name] = imported ? library[imported.name] : library;
  }
}

// [name, variable] of each.
function exportsOf({ declaration, specifiers }) {
  return declaration
    ? (declaration.declarations ?? [declaration])
      .map(({ id }) => [id.name, id.name])
    : specifiers.map(({ exported, local }) => [exported.name, local.name]);
}

// A function that runs the module anew and returns its handlers: as at AWS, no
// variable outlives an invocation.
function compile(code, anySyntax) {
  const tree = acorn.parse(code,
    { ecmaVersion: 'latest', sourceType: 'module', locations: true });
  const scope = { ...library, console, JSON: anySyntax ? JSON : lenientJson };
  const text = code.split('');
  const exported = new Map();
  const nodes = [];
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
      refuseAt(node, 'export onPublish or onSubscribe by name');
    }
  }
  walk(tree, (node) => nodes.push(node));
  checkServices(nodes);
  if (!anySyntax) {
    checkDialect(nodes);
    nodes.filter((node) => Object.hasOwn(PATTERN_METHODS, methodOf(node)))
      .forEach(({ callee }) => { text[callee.property.start - 1] += '$'; });
  }
  const make = hostEvaluate(
    `"use strict"; (${Object.keys(scope)}) => () => {\n${text.join('')}\n;` +
    `return { onPublish: ${exported.get('onPublish')}, ` +
    `onSubscribe: ${exported.get('onSubscribe')} } }`)(...Object.values(scope));

  return { make, exported: [...exported.keys()] };
}
