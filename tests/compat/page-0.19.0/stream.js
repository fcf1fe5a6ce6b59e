// SPDX-License-Identifier: Apache-2.0
const renew = () => fetch('/renew', {method: 'POST'});

setInterval(renew, 5 * 60_000); // half of the token's lifetime

export function withCursor(url, message) {
    const next = new URL(url);

    next.searchParams.set('after', message.lastEventId);
    return next.href;
}

// Removes the causes of a final error that another attempt would meet again.
export async function recover(url) {
    await new Promise((resolve) => setTimeout(resolve, 1000 + 2000 * Math.random()));
    try {
        const login = await renew();
        const stream = await fetch(url, {method: 'HEAD', credentials: 'include'});

        if (login.status === 401 || stream.status === 400) {
            location.reload(); // the user has logged out, or the cursor is invalid
        }
    } catch (error) {
        console.warn('The server is unreachable', error);
    }
}
