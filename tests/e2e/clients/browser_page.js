// SPDX-License-Identifier: Apache-2.0
// The part of Playwright's Page that tests can use in every engine. Playwright
// drives only its own builds of Firefox and WebKit, so this class stands on
// WebDriver, which Debian's builds speak.
'use strict';

const {SETTLE_MS, pause} = require('./tap');

const KEYS = {Enter: '\uE007', Shift: '\uE008', Control: '\uE009',
    End: '\uE010', Home: '\uE011', ArrowRight: '\uE014'};
const DRIVER_RETRY_MS = 50;
const POLL_LATE_MS = 750;

class PageError extends Error {}

// Runs in the page. Both drivers can return a string.
async function outcome(compute) {
    try {
        return JSON.stringify({value: await compute()});
    } catch (error) {
        return JSON.stringify({error: `${error}\n${error?.stack}`});
    }
}

// Runs in the page. It returns before POLL_LATE_MS.
async function poll(condition, argument) {
    for (let n = 0; n < 25; n++) {
        const value = await condition(argument);

        if (value) {
            return value;
        }
        await new Promise((resolve) => setTimeout(resolve, 20));
    }
    return false;
}

class Page {
    #driver;

    // `driver` has navigate(url), reload(), evaluate(expression),
    // perform(actions) and close().
    constructor(driver) {
        this.#driver = driver;
        this.keyboard = {
            type: (text) => this.#strike([...text].map((key) => [key])),
            press: (chord) => this.#strike(
                [chord.split('+').map((key) => KEYS[key] ?? key)]),
        };
    }

    goto(url) {
        return this.#driver.navigate(url);
    }

    reload() {
        return this.#driver.reload();
    }

    close() {
        return this.#driver.close();
    }

    evaluate(script, argument) {
        return this.#run(typeof script === 'string'
            ? `(0, eval)(${JSON.stringify(script)})`
            : `(${script})(${JSON.stringify(argument)})`);
    }

    // The wait continues in the next document. Firefox never responds to a poll
    // of the previous one, so a late poll is not awaited, but still counts. A
    // timeout of 0 is none.
    async waitForFunction(condition, argument, {timeout = SETTLE_MS} = {}) {
        const end = Date.now() + (timeout || Infinity);
        const script = `(${poll})(${condition}, ${JSON.stringify(argument)})`;
        let value;
        let cause;

        while (!value) {
            if (cause instanceof PageError) {
                throw cause;
            }
            if (Date.now() > end) {
                throw new Error(`not within ${timeout} ms: ${condition}`,
                    {cause});
            }
            await Promise.race([pause(POLL_LATE_MS), this.#run(script).then(
                (result) => value ||= result,
                (error) => {
                    cause = error;
                    return pause(DRIVER_RETRY_MS);
                })]);
        }
        return {jsonValue: async () => value};
    }

    async fill(selector, text) {
        await this.#focus(selector);
        await this.evaluate((value) => {
            document.activeElement.value = value;
            document.activeElement.dispatchEvent(
                new Event('input', {bubbles: true}));
        }, text);
    }

    async press(selector, chord) {
        await this.#focus(selector);
        await this.keyboard.press(chord);
    }

    #focus(selector) {
        return this.waitForFunction((wanted) => {
            document.querySelector(wanted)?.focus();
            return document.activeElement?.matches(wanted);
        }, selector);
    }

    #strike(chords) {
        const actions = chords.flatMap((keys) => [
            ...keys.map((value) => ({type: 'keyDown', value})),
            ...keys.map((value) => ({type: 'keyUp', value})).reverse()]);

        return this.#driver.perform([{type: 'key', id: 'keyboard', actions}]);
    }

    async #run(expression) {
        const {value, error} = JSON.parse(
            await this.#driver.evaluate(`(${outcome})(() => ${expression})`));

        if (error) {
            throw new PageError(error);
        }
        return value;
    }
}

module.exports = {Page};
