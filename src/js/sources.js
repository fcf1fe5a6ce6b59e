// SPDX-License-Identifier: Apache-2.0
// Data sources: what request() returns says which it is for. Each turns that
// into what the node can do, and the node's reply into `result` or `error`
// (src/node/handler/handler_source.h).
const OWN_FIELDS = new RegExp('^(host|connection|content-length|expect|te|' +
  'transfer-encoding|upgrade|keep-alive|accept-encoding|webhook-.*)$', 'i');
const PUT_EVENTS_MAX = 10;

const noService = (name) =>
  `${name} is not a supported data source: use HTTP, Lambda or EventBridge`;

// A sentence, when the request is for a service that weir has not.
function missingService({ operation, statements }) {
  const name = (statements && 'RDS') ||
    (/Items?$|^(Query|Scan|Sync)$/.test(operation) && 'DynamoDB') ||
    (/^(GET|POST|PUT|HEAD|DELETE)$/.test(operation) && 'OpenSearch') ||
    (/^(InvokeModel|Converse)$/.test(operation) && 'Bedrock');
  return name && noService(name);
}

const pairsOf = (object) => Object.entries(object ?? {}).flatMap(
  ([name, values]) => [values ?? []].flat().map((value) => [name, value]));

// It may be made of what a client sent, and is to stay below the URL.
function pathOf(resourcePath, query) {
  const path = resourcePath.replace(/^\/?/, '/')
    .replace(/[^!-~]+|[#\\]/g, encodeURIComponent);
  const pairs = pairsOf(query)
    .map((pair) => pair.map(encodeURIComponent).join('=')).join('&');
  if (/^[^?]*\/(\.|%2e){2}([/?]|$)/i.test(path)) {
    throw new Error('resourcePath must not contain ".."');
  }
  return pairs ? path + (path.includes('?') ? '&' : '?') + pairs : path;
}

function fieldsOf(headers, hasBody) {
  const pairs = pairsOf(headers).filter(([name]) => !OWN_FIELDS.test(name));
  if (pairs.some(([name, value]) => /[:\n]/.test(name) || /\n/.test(value))) {
    throw new Error('a header contains a line break');
  }
  if (hasBody && !pairs.some(([name]) => /^content-type$/i.test(name))) {
    pairs.push(['content-type', 'application/json']);
  }
  return pairs.map(([name, value]) => `${name}: ${value}\n`).join('');
}

const failure = (message, type) => ({ error: { message, type } });

const SOURCES = {
  http: {
    question({ method, resourcePath = '/', params }) {
      const body = params?.body ?? '';
      return {
        ask: {
          method,
          path: pathOf(resourcePath, params?.query),
          fields: fieldsOf(params?.headers, body !== ''),
          body: typeof body === 'string' ? body : stringifyExact(body),
        },
      };
    },
    outcome(reply) {
      if (!reply.status) return failure(reply.failure, 'HTTP:RequestFailed');
      const headers = Object.fromEntries(
        [...reply.fields.matchAll(/^([^:\s]+):[ \t]*(.*)/gm)]
          .map((match) => match.slice(1)));
      const { status: statusCode, body } = reply;
      return { result: { statusCode, headers, body } };
    },
  },

  lambda: {
    question: ({ payload = null, invocationType }) => ({
      ask: {
        method: 'POST',
        fields: fieldsOf({}, true),
        body: stringifyExact(payload),
        wait: invocationType !== 'Event',
      },
    }),
    outcome(reply) {
      if (!reply) return {};
      const result = reply.body ? lenientJson.parse(reply.body) : null;
      return reply.status < 300 && !/^x-amz-function-error/im.test(reply.fields)
        ? { result }
        : failure(result?.errorMessage ?? reply.failure ??
          `status ${reply.status}`, 'Lambda:Unhandled');
    },
  },

  eventBridge: {
    question({ events }, state) {
      if (!(events?.length > 0 && events.length <= PUT_EVENTS_MAX) ||
          !events.every((event) => event.source && event.detailType)) {
        throw new Error(`PutEvents takes 1 to ${PUT_EVENTS_MAX} events, ` +
          'each with source and detailType');
      }
      state.ids = events.map(util.autoId);
      return {
        put: events.map((event, i) => ({
          specversion: '1.0',
          id: state.ids[i],
          source: event.source,
          type: event.detailType,
          time: event.time ?? time.nowISO8601(),
          resources: event.resources?.join(',') || undefined,
          datacontenttype: 'application/json',
          data: event.detail,
        })),
      };
    },
    outcome({ errors, failed }, { ids }) {
      if (errors) return failure(errors[0].message, errors[0].errorType);
      const Entries = ids.map((EventId) => ({ EventId }));
      for (const { index, code, message } of failed) {
        Entries[index] = { ErrorCode: code, ErrorMessage: message };
      }
      return { result: { Entries, FailedEntryCount: failed.length } };
    },
  },
};

// Its name in SOURCES; null: it asks nobody, as AWS's type NONE.
function sourceOf(request) {
  if (request.operation === 'Invoke') return 'lambda';
  if (request.operation === 'PutEvents') return 'eventBridge';
  if (request.operation || request.statements) {
    throw new Error(missingService(request) || 'unknown operation');
  }
  return request.method || request.resourcePath ? 'http' : null;
}
