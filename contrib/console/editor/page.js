// SPDX-License-Identifier: Apache-2.0
// What every part of the editor needs: elements, short messages, the clipboard, and
// one bell. Text is never written as HTML, so an event cannot be more than text.

export {byId as $, button, copy, el as element, toast} from '../kit/dom.js';

const FRAME_MS = 16;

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

export function tellProblem(place, text) {
    place.textContent = text;
    place.hidden = text === '';
}
