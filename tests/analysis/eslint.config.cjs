// SPDX-License-Identifier: Apache-2.0
// The rules of eslint for new JavaScript files. Files named *.js are parsed as
// modules, which also accepts CommonJS.
'use strict';

const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  {
    languageOptions: {globals: {...globals.browser, ...globals.node}},
    rules: {
      'array-callback-return': 'error',
      'eqeqeq': ['error', 'smart'],
      'no-self-compare': 'error',
      'no-throw-literal': 'error',
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
  {
    files: ['**/*.jsx'],
    languageOptions: {parserOptions: {ecmaFeatures: {jsx: true}}},
  },
];
