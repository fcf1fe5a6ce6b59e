// SPDX-License-Identifier: Apache-2.0
// Times as people read them: the local time, and the day where it is not today.

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep',
    'Oct', 'Nov', 'Dec'];

function digits(number, count = 2) {
    return String(number).padStart(count, '0');
}

function day(at) {
    return [at.getFullYear(), digits(at.getMonth() + 1), digits(at.getDate())]
        .join('-');
}

function time(at) {
    return [at.getHours(), at.getMinutes(), at.getSeconds()]
        .map((part) => digits(part)).join(':');
}

function withMs(at) {
    return `${time(at)}.${digits(at.getMilliseconds(), 3)}`;
}

export function short(at) {
    return day(at) === day(new Date()) ? time(at)
        : `${at.getDate()} ${MONTHS[at.getMonth()]} ${time(at).slice(0, 5)}`;
}

export function precise(at) {
    return `${day(at)} ${withMs(at)}`;
}

// An element that says when, and exactly so under the mouse.
export function clock(at = new Date(), title = precise(at)) {
    const made = document.createElement('time');

    made.dateTime = at.toISOString();
    made.title = title;
    made.textContent = day(at) === day(new Date()) ? withMs(at) : short(at);
    return made;
}

// For <input type="datetime-local">, which knows no zones.
export function fieldValue(at) {
    return `${day(at)}T${time(at)}`;
}

export function span(ms) {
    const s = ms / 1000;

    return s < 10 ? `${s.toFixed(1)} s` : s < 120 ? `${Math.round(s)} s`
        : s < 7200 ? `${Math.round(s / 60)} min` : `${Math.round(s / 3600)} h`;
}
