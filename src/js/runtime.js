// SPDX-License-Identifier: Apache-2.0
// What a worker does with a frame. All texts are JSON.
//
//   USE  {name, file, code, any}  >  {onPublish, onSubscribe}: what each is
//   RUN  an invocation            >  what a direct Lambda handler would answer,
//                                    or {ask or put, state} of request()
//   RUN  the same with that `state` and the node's `reply`, for response();
//        the answer may be another {ask, state}
//
// For a data source that calls an AWS API, RUN also has its description in
// `source`, and with a reply the question in `asked`.
//
// Either may be answered by {failed: SENTENCE}.
const modules = new Map(); // by the names of namespaces
let current = null;

// Code that merges a payload with "__proto__" into an object would change these
// for all invocations after it.
for (const type of [Object, Array, String, Number, Boolean, Function]) {
  Object.freeze(Object.freeze(type).prototype);
}

function kindOf(handler, name) {
  if (handler !== undefined && typeof handler !== 'function' &&
      (typeof handler?.request !== 'function' ||
       typeof handler.response !== 'function')) {
    throw new TypeError(
      `${name} must be a function or have request() and response()`);
  }
  return typeof handler;
}

// The node looks for a misspelled hook among these names. Constants and helpers
// such as canPublish are close in spelling, but are meant as they are.
const mayBeHook = (name) => /^\w{8,12}$/.test(name) &&
  !/^(can|do|re|to|un)_?(publish|subscribe)$/i.test(name) &&
  name !== 'SUBSCRIBE';

function use(text) {
  const { name, file, code, any } = JSON.parse(text);
  current = modules.get(name);
  if (current?.text === text) return current.kinds;

  current = { text, file, warned: new Set() };
  const { make, exported } = compile(code, any);
  current.make = make;
  const { onPublish, onSubscribe } = current.make();
  if (!onPublish && !onSubscribe) {
    throw new TypeError('the code exports neither onPublish nor onSubscribe');
  }
  current.kinds = {
    onPublish: kindOf(onPublish, 'onPublish'),
    onSubscribe: kindOf(onSubscribe, 'onSubscribe'),
    exports: exported.filter(mayBeHook).slice(0, 1000),
  };
  modules.set(name, current);
  return current.kinds;
}

// A promise would be a yes before the code has said no.
function settled(value) {
  if (value instanceof Promise) throw new TypeError('a handler cannot be async');
  return value;
}

const NOT_RETURNED = 'onSubscribe called util.notBefore() but did not return ' +
  'the result: write `return util.notBefore(TIME)`';

// JSON would turn undefined, NaN and an invalid Date into no limit. As text,
// the node refuses them.
function admission(value) {
  if (!('notBefore' in Object(value))) {
    return invocation.withholds ? { error: NOT_RETURNED } : {};
  }
  if (value.notBefore === null) return {};
  const time =
    value.notBefore instanceof Date ? +value.notBefore : value.notBefore;
  if (typeof time === 'object') return { notBefore: {} };
  return { notBefore: Number.isFinite(time) ? time : String(time) };
}

// An error that was appended is told when nothing else is.
function verdict(value) {
  const { ctx, publishes } = invocation;
  const appended = ctx.outErrors[0];
  if ((settled(value) ?? null) === null && appended) {
    return { error: appended.message, errorType: appended.errorType };
  }
  if (!publishes) return admission(value);
  if (!Array.isArray(value ?? [])) {
    throw new TypeError('onPublish must return an array of events or null');
  }
  return { events: value ?? null };
}

function refuseResult() {
  throw new TypeError('--result is of no use: the handler calls no data source');
}

// Parses ctx.result so that its numbers keep their digits, as an event's do.
function setResult(ctx, json) {
  const before = MAY_ROUND.test(`:${json}`) && stringifyExact(ctx);
  ctx.result = JSON.parse(json);
  if (before) {
    invocation.digits =
      digitsOf(`${before.slice(0, -1)},"result":${json}}`, ctx);
  }
}

// `pretended` is the result that `weir handler test` was given.
function runWithSource(handler, frame, described) {
  const { state, reply, asked, pretended, ...ctx } = frame;
  invocation.ctx = ctx;
  if (state) {
    const outcome = SOURCES[state.source].outcome(reply, state, asked);
    if (outcome.ask) return { ask: outcome.ask, state };
    Object.assign(ctx, state.kept);
    ctx.error = outcome.error ?? null;
    ctx.result = outcome.result ?? null;
    if (outcome.json) setResult(ctx, outcome.json);
    return verdict(handler.response(ctx));
  }
  const request = settled(handler.request(ctx)) ?? {};
  const source = sourceOf(request, described);
  if (!source && pretended !== undefined) refuseResult();
  if (!source || pretended !== undefined) {
    // A test must not pass with a request that a node would reject.
    if (source === 'dynamoDB') SOURCES[source].question(request, {}, described);
    ctx.result = source ? pretended : request.payload ?? null;
    return verdict(handler.response(ctx));
  }
  const next = { source, kept: { stash: ctx.stash, outErrors: ctx.outErrors } };
  return { ...SOURCES[source].question(request, next, described), state: next };
}

function run(text) {
  const ctx = JSON.parse(text);
  const publishes = ctx.info.operation !== 'SUBSCRIBE';
  const name = publishes ? 'onPublish' : 'onSubscribe';
  const { source } = ctx;
  let answer;

  if (source) delete ctx.source;
  invocation.ctx = ctx;
  invocation.digits = digitsOf(text, ctx);
  invocation.publishes = publishes;
  try {
    const handler = current.make()[name];
    if (!handler) throw new TypeError(`the code exports no ${name}`);
    if (typeof handler === 'function' && 'pretended' in ctx) refuseResult();
    answer = typeof handler === 'function'
      ? verdict(handler(ctx)) : runWithSource(handler, ctx, source);
  } catch (error) {
    if (!invocation.ending) throw error;
  }
  const { ending } = invocation;
  return ending ? ending.answer ?? verdict(ending.value) : answer;
}

// "FILE:LINE:COLUMN"; compile() has put one line in front of the code.
function placeOf(error) {
  const at = /handler:(\d+):(\d+)/.exec(error?.stack);
  return `${current.file}${at ? `:${at[1] - 1}:${at[2]}` : ''}`;
}

// "FILE:LINE:COLUMN: what".
function describe(error) {
  if (error?.loc) {
    return `${current.file}:${error.loc.line}:${error.loc.column + 1}: ` +
      error.message.replace(/ \(\d+:\d+\)$/, '');
  }
  return `${placeOf(error)}: ${String(error).slice(0, 300)}`;
}

function serve(isUse, text) {
  invocation = { ctx: null, publishes: false, lines: 0, ending: null };
  try {
    return stringifyExact(isUse ? use(text) : run(text));
  } catch (error) {
    return JSON.stringify({ failed: describe(error) });
  }
}
