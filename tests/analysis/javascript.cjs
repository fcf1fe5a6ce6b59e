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
  const ts = require('typescript');
  const { options } = ts.convertCompilerOptionsFromJson({
    noEmit: true, allowJs: true, checkJs: true, strict: true,
    skipLibCheck: true, target: 'es2022', module: 'preserve', types: ['node'],
    jsx: 'react-jsx',
    typeRoots: [path.join(process.env.NODE_PATH, '@types')],
  }, '.');
  const host = ts.createCompilerHost(options);
  // weir-client is this tree, and the other packages are the analyzers' own.
  const importer = (name, file) => {
    if (name.startsWith('.') || file.includes('/node_modules/')) return file;
    return path.resolve(
      name.startsWith('weir-client') ? '.' : process.env.NODE_PATH, 'index.js');
  };
  host.resolveModuleNameLiterals = (names, file) => names.map(({ text }) =>
    ts.resolveModuleName(text, importer(text, file), options, host));
  const libraries = new Map();
  return (name) => {
    const root = withSuffix(name);
    const getSourceFile = (file, version) => {
      if (file === root) {
        return ts.createSourceFile(file, readFileSync(name, 'utf8'), version);
      }
      const source = libraries.get(file) ?? host.getSourceFile(file, version);
      if (file.includes('/node_modules/')) libraries.set(file, source);
      return source;
    };
    const program = ts.createProgram([root], options, { ...host, getSourceFile });
    const source = program.getSourceFile(root);
    return ts.formatDiagnostics(ts.getPreEmitDiagnostics(program, source), host);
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
