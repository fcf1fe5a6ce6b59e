// SPDX-License-Identifier: Apache-2.0
// React has no build for a script tag. Tests bundle this file for their pages.
'use strict';

globalThis.React = require('react');
globalThis.ReactDOM = {...require('react-dom'), ...require('react-dom/client')};
globalThis.ReactDOMServer = require('react-dom/server');
