// SPDX-License-Identifier: Apache-2.0
// javascript.cjs eslint|tsc: checks each file of the JSON list on standard
// input by itself, and prints a JSON list with the findings of each. One
// process serves all files, because loading either tool takes seconds.
const { readFileSync } = require('node:fs');
const path = require('node:path');

// Both tools need a suffix, which a script may lack.
const withSuffix = (name) => (/\.([cm]?js|jsx|ts)$/.test(name) ? name : `${name}.js`);

function eslint() {
  const { ESLint } = require('eslint');
  const linter = new ESLint(
    { overrideConfigFile: path.join(__dirname, 'eslint.config.cjs') });
  return async (name) => (await linter.loadFormatter()).format(
    await linter.lintText(readFileSync(name, 'utf8'),
      { filePath: withSuffix(name), warnIgnored: true }));
}

// Errors in imported files are left out: a new one is checked by itself.
function tsc() {
  const ts = require('typescript/sync');
  const { createFileSystemLayer } = require('typescript/fs');
  const api = new ts.API({ cwd: process.cwd() });
  const compilerOptions = {
    noEmit: true, allowJs: true, checkJs: true, strict: true,
    skipLibCheck: true, target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.Preserve, types: ['node'], jsx: ts.JsxEmit.ReactJSX,
    typeRoots: [path.join(process.env.NODE_PATH, '@types')],
  };
  const standard = api.createModuleResolver(compilerOptions);
  // weir-client is this tree, and the other packages are the analyzers' own.
  const importer = (name, directory) => {
    if (name.startsWith('.') || directory.includes('/node_modules/')) {
      return directory;
    }
    return path.resolve(
      name.startsWith('weir-client') ? '.' : process.env.NODE_PATH);
  };
  const moduleResolver = api.createModuleResolver(compilerOptions, {
    resolveModuleName: (name, directory, mode) => standard.resolveModuleName(
      name, importer(name, directory), mode).resolvedModule,
  });
  process.on('exit', () => api.close());
  return (name) => {
    const root = path.resolve(withSuffix(name));
    using snapshot = api.createSnapshot({
      fileSystem: createFileSystemLayer([[root, readFileSync(name, 'utf8')]]),
      createPrograms:
        [{ rootFiles: [root], compilerOptions, options: { moduleResolver } }],
    });
    const [program] = snapshot.operation.createdPrograms;
    return ts.formatDiagnostics([
      ...program.getProgramDiagnostics(),
      ...program.getSyntacticDiagnostics(root),
      ...program.getSemanticDiagnostics(root),
    ], api);
  };
}

async function main() {
  const check = { eslint, tsc }[process.argv[2]]();
  const reports = [];
  for (const name of JSON.parse(readFileSync(0, 'utf8'))) {
    reports.push(await check(name));
  }
  console.log(JSON.stringify(reports));
}

main();
