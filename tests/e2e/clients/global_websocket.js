// SPDX-License-Identifier: Apache-2.0
// The guides and examples use Node's own WebSocket. Debian 12's Node has none,
// so their tests load this file first, with --require.
'use strict';

globalThis.WebSocket ??= require(`${process.env.clients}/node_modules/ws`);
