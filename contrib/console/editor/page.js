// SPDX-License-Identifier: Apache-2.0
// What every part of the page needs: elements, short messages, the clipboard, and
// one bell. Text is never written as HTML, so an event cannot be more than text.

const TOAST_MS = 1800;
const FRAME_MS = 16;

export const $ = (id) => document.getElementById(id);

export function element(tag, className, ...children) {
    const made = document.createElement(tag);

    if (className) {
        made.className = className;
    }
    made.append(...children);
    return made;
}

export function button(text, act, className) {
    const made = element('button', className, text);

    made.type = 'button';
    made.addEventListener('click', act);
    return made;
}

// The bell: whoever changes something rings it, and what sums up the state of
// other parts is drawn anew, once for many changes.
const heard = [];
let ringing = false;

export function whenChanged(draw) {
    heard.push(draw);
}

export function changed() {
    if (!ringing) {
        ringing = true;
        setTimeout(() => {
            ringing = false;
            for (const draw of heard) {
                draw();
            }
        }, FRAME_MS);
    }
}

// Which part a narrow screen shows; a wide one has room for all.
export function view(name) {
    document.body.dataset.view = name;
    changed();
}

// A message that goes by itself.
let toastTimer;

export function toast(text) {
    const place = $('toast');

    place.textContent = text;
    place.classList.add('shown');
    clearTimeout(toastTimer);
    toastTimer = setTimeout(() => place.classList.remove('shown'), TOAST_MS);
}

// Pages that came over plain HTTP from another machine have no clipboard of
// their own, but may copy what is selected.
function copySelected(text) {
    const field = element('textarea', 'unseen', text);
    const before = document.activeElement;

    document.body.append(field);
    field.select();
    const copied = document.execCommand('copy');

    field.remove();
    before?.focus();
    return copied;
}

export async function copy(text, what) {
    try {
        await navigator.clipboard.writeText(text);
    } catch {
        if (!copySelected(text)) {
            toast('The browser blocked clipboard access');
            return;
        }
    }
    toast(`${what} copied`);
}

export function tellProblem(place, text) {
    place.textContent = text;
    place.hidden = text === '';
}
