// SPDX-License-Identifier: Apache-2.0
// The choice of the editor's API and namespace, from the catalog.

import {address, go} from '../kit/address.js';
import {catalog, errorText, session} from '../kit/request.js';
import {aim, connection} from './connection.js';
import {offerKeys} from './credentials.js';
import {$, tellProblem} from './page.js';

/** @import {Api} from '../overview/apis.js' */

const apiSelect = /** @type {HTMLSelectElement} */ ($('api'));
const namespaceSelect = /** @type {HTMLSelectElement} */ ($('namespace'));
const [subscribeField, publishField] = ['subscribe-channel', 'publish-channel']
    .map((id) => /** @type {HTMLInputElement} */ ($(id)));

/** @type {string | null} The API that the channel fields were filled for. */
let filledFor = null;

/** @param {string} name Replaces the namespace in both channel fields. */
function useNamespace(name) {
    for (const field of [subscribeField, publishField]) {
        field.value = field.value.replace(/^\/?[^/]*/, `/${name}`);
    }
}

/** Selects the namespace that was typed, or none if the API lacks it. */
function followField() {
    namespaceSelect.value = subscribeField.value.split('/')[1] ?? '';
}

/**
 * @param {Api} api
 * @param {string | null} channel From the address.
 */
function drawNamespaces({id, namespaces}, channel) {
    const names = namespaces.map(({name}) => name);

    namespaceSelect.replaceChildren(...names.map((name) => new Option(name)));
    $('namespace-box').hidden = names.length === 0;
    if (channel) {
        subscribeField.value = channel;
        publishField.value = channel.replace(/\*$/, 'room');
    } else if (filledFor !== id && !(filledFor === null &&
        session.development && id === 'default')) {
        const name = names.includes('default') ? 'default'
            : names[0] ?? 'default';

        subscribeField.value = `/${name}/*`;
        publishField.value = `/${name}/room`;
    }
    filledFor = id;
    followField();
}

/**
 * Points the editor at the API that the address names. Without one it keeps its
 * API.
 * @param {URLSearchParams} params
 * @param {AbortSignal} signal
 */
export async function pick(params, signal) {
    const {hash} = location;
    /** @type {Api[]} */
    let apis;

    try {
        apis = (await catalog(signal)).items;
    } catch (error) {
        if (!signal.aborted) {
            tellProblem($('connect-problem'),
                `The list of APIs could not be loaded. ${errorText(error)}`);
        }
        return;
    }
    if (location.hash !== hash) {
        return; // the next visit is about to begin
    }
    const id = params.get('api') ?? connection.apiId;
    const api = apis.find((one) => one.id === id);

    apiSelect.replaceChildren(
        ...apis.map((one) => new Option(one.label, one.id)));
    apiSelect.value = api ? id : connection.apiId;
    $('picker').hidden = false;
    if (!api) {
        tellProblem($('connect-problem'), `The cluster has no API "${id}".`);
        return;
    }
    aim(api);
    drawNamespaces(api, params.get('channel'));
    offerKeys(api);
    if (apis.length > 1) {
        // Back then returns to this API.
        history.replaceState(null, '', address('pubsub', {api: id}));
    }
}

apiSelect.addEventListener('change', () => go('pubsub', {api: apiSelect.value}));
namespaceSelect.addEventListener('change',
    () => useNamespace(namespaceSelect.value));
subscribeField.addEventListener('input', followField);
