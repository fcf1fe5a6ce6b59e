// SPDX-License-Identifier: Apache-2.0
// Decides where an answer belongs among a page's messages. The application's
// database has the last word on an answer that has ended, so the page's copy is
// identified by its ID and never compared with the published text.

/**
 * @typedef {import('ai').UIMessage} UIMessage
 * @typedef {import('ai').UIMessageChunk} UIMessageChunk
 *
 * @typedef {object} Facts
 * @property {string} id Of the answer.
 * @property {boolean} live It was announced while the page followed the chat.
 * @property {import('./ai_stream.js').Outcome} [outcome]
 * @property {string} [messageId] Of the message that the answer writes.
 * @property {string} [formerId] Of the message that the answer before it wrote.
 *
 * @typedef {import('./ai_stream.js').Prompt & Facts} Turn
 */

/**
 * Messages that a chat did not read to their end, with the ID of the answer. A
 * message that the application has loaded since is another object.
 * @type {WeakMap<UIMessage, string>}
 */
export const interrupted = new WeakMap();

/**
 * @param {UIMessage[]} messages
 * @param {string} [id]
 */
export function indexOf(messages, id) {
    return messages.findIndex((message) => message.id === id);
}

/**
 * The index of the prompt. A database may have given it another ID.
 * @param {UIMessage[]} messages
 * @param {Turn} turn
 */
export function promptIndex(messages, {message, previousId, live}) {
    const own = indexOf(messages, message?.id);
    const next = indexOf(messages, previousId) + 1;
    /** @param {UIMessage} [it] */
    const text = (it) =>
        it?.parts.map((part) => 'text' in part ? part.text : part.type).join();

    return own < 0 && !live && message && (next > 0 || !previousId) &&
        text(messages[next]) === text(message) ? next : own;
}

/**
 * Whether the page has loaded the answer, in whatever form it was saved.
 * @param {UIMessage[]} messages
 * @param {Turn} turn
 */
export function hasAnswer(messages, turn) {
    const {id, live, message, messageId, formerId, outcome} = turn;
    const copy = messages[indexOf(messages, messageId)];
    /** @param {UIMessage} it */
    const shape = (it) => it.parts.map(({type}) => type).join();

    if (!copy || interrupted.get(copy) === id) {
        return false;
    }
    const continued = copy.id === message?.id;
    const added = copy.parts.slice(continued ? message.parts.length : 0);

    if (continued && added.length === 0) {
        return !live && shape(copy) !== shape(message);
    }
    if (live && !continued && formerId === messageId) {
        return false; // the backend reuses the ID when it regenerates
    }
    // A stop or an error also leaves parts in this state.
    return outcome?.status !== 'finished' ||
        !added.some((part) => 'state' in part && part.state === 'streaming');
}

/**
 * How many of the messages after a question the user has discarded, by editing
 * it or by regenerating its answer.
 * @param {UIMessage[]} messages
 * @param {number} question Its index.
 * @param {Turn} turn
 */
function discarded(messages, question, {live, outcome, messageId, formerId}) {
    const former = indexOf(messages, formerId);

    if (indexOf(messages, messageId) >= 0 && formerId !== messageId) {
        return 0; // the page has loaded a part of this answer
    }
    if (live) {
        // An announcement can be delayed until after the page has loaded.
        return !outcome || former > question ||
            former < 0 && outcome.status === 'finished' ? Infinity : 0;
    }
    return !outcome && formerId !== messageId &&
        messages[question + 1]?.role === 'assistant'
        ? Math.max(former - question, 0) : 0;
}

/**
 * The message to continue: the page's text, and the tool results that the model
 * really got.
 * @param {UIMessage} sent
 * @param {UIMessage} copy
 */
function continuation(sent, copy) {
    return {...sent, parts: sent.parts.map((part, i) =>
        'text' in part && copy.parts[i]?.type === part.type
            ? {...part, text: /** @type {typeof part} */ (copy.parts[i]).text}
            : part)};
}

/**
 * Returns the messages up to the prompt and those after the answer, or null if
 * the page stays as it is.
 * @param {UIMessage[]} messages
 * @param {Turn} turn
 * @returns {[UIMessage[], UIMessage[]] | null}
 */
export function place(messages, turn) {
    const {message, messageId, previousId, outcome, live} = turn;
    const own = promptIndex(messages, turn);

    if (outcome && hasAnswer(messages, turn)) {
        return null;
    }
    if (!message || own < 0) {
        const next = messages.length === 0 ||
            messages.at(-1)?.id === previousId;

        return next || live || !outcome
            ? [messages.concat(message ?? []), []] : null;
    }
    const before = messages.slice(0, own);
    const after = messages.slice(own + 1).filter(({id}) => id !== messageId);

    if (message.role === 'assistant') {
        return outcome && !live && after.length > 0 ? null : [[...before,
            live ? message : continuation(message, messages[own])], after];
    }
    const count = discarded(messages, own, turn);
    const next = messages[own + 1];

    return outcome && count === 0 && next && next.id !== messageId ? null
        : [[...before, live || count > 0 ? message : messages[own]],
            after.slice(count)];
}

/**
 * The chunks to show for one that the page reads again. The SDK calls
 * onToolCall for a complete input, so a call that the page has dealt with gets
 * its input as a delta, followed by the page's result.
 * @param {UIMessageChunk} chunk
 * @param {UIMessage} [copy] What the page had of the answer.
 * @returns {UIMessageChunk[]}
 */
export function withoutCallback(chunk, copy) {
    if (chunk.type !== 'tool-input-available') {
        return [chunk];
    }
    const {toolCallId} = chunk;
    const part = copy?.parts.filter((it) => 'toolCallId' in it)
        .find((it) => it.toolCallId === toolCallId);

    if (!part || part.state.startsWith('input-')) {
        return [chunk];
    }
    /** @type {UIMessageChunk[]} */
    const chunks = [{...chunk, type: 'tool-input-start'},
        {type: 'tool-input-delta', toolCallId,
            inputTextDelta: JSON.stringify(chunk.input)}];
    const call = {toolCallId, dynamic: chunk.dynamic};

    if (part.state === 'output-available') {
        chunks.push(
            {...call, type: 'tool-output-available', output: part.output});
    } else if (part.state === 'output-error') {
        chunks.push(
            {...call, type: 'tool-output-error', errorText: part.errorText});
    }
    return chunks;
}
