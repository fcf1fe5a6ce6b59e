// SPDX-License-Identifier: Apache-2.0
// The dialog that asks before an action changes something, and runs the action.

import {button, el, withAttributes} from './dom.js';
import {errorText} from './request.js';

/** @import {Content} from './dom.js' */

/**
 * @param {object} options
 * @param {string} options.title
 * @param {Content} options.text
 * @param {string} options.action The text of the button.
 * @param {boolean} [options.danger]
 * @param {Content} [options.fields]
 * @param {() => unknown} options.run If it fails, the dialog stays and says why.
 * @returns {Promise<boolean>} Whether the action succeeded.
 */
export function confirm({title, text, action, danger, fields, run}) {
    const problem = withAttributes(el('p', 'problem'),
        {role: 'alert', hidden: ''});
    const cancel = button('Cancel', () => dialog.close());
    const submit = el('button', danger ? 'main danger' : 'main', action);
    const form = el('form', 'stack',
        withAttributes(el('h2', '', title), {id: 'confirm-title'}),
        withAttributes(el('div', '', text), {id: 'confirm-text'}), fields,
        problem, el('div', 'row', cancel, submit));
    const dialog = withAttributes(el('dialog', 'confirm', form), {
        'aria-labelledby': 'confirm-title', 'aria-describedby': 'confirm-text'});
    const close = () => dialog.close();
    let done = false;

    form.addEventListener('submit', async (event) => {
        event.preventDefault();
        submit.disabled = cancel.disabled = problem.hidden = true;
        try {
            await run();
            done = true;
            close();
        } catch (error) {
            problem.textContent = errorText(error);
            submit.disabled = cancel.disabled = problem.hidden = false;
            cancel.focus();
        }
    });
    // A request that was sent cannot be cancelled.
    dialog.addEventListener('cancel', (event) => {
        if (submit.disabled) {
            event.preventDefault();
        }
    });
    addEventListener('hashchange', close);
    document.body.append(dialog);
    dialog.showModal();
    return new Promise((resolve) => dialog.addEventListener('close', () => {
        removeEventListener('hashchange', close);
        dialog.remove();
        resolve(done);
    }));
}
