// SPDX-License-Identifier: Apache-2.0
// A response that is no stream, and whether another try can help.

// A proxy refuses the user or the request's size, and would do so again.
export const REFUSALS = [401, 403, 413, 414, 431];

export class StatusError extends Error {
    // Something else has responded in place of the server that was asked. That
    // is an outage if the URL has worked: see doc/reference/http.md.
    foreign = false;

    /**
     * @param {number} status
     * @param {string} message
     * @param {Response} [response]
     */
    constructor(status, message, response) {
        const after = response?.headers.get('retry-after') ?? '';

        super(message);
        this.status = status;
        this.final = status < 500 && status !== 408 && status !== 429;
        this.waitMs =
            Number(after) * 1000 || Date.parse(after) - Date.now() || 0;
    }
}
