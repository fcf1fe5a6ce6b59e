# SPDX-License-Identifier: Apache-2.0
"""Cases are functions, and their names are the sentences of the TAP lines."""
import signal
import sys
import time
import traceback

from lib.timeouts import RESPONSE_S, SETTLE_S

CASES = []
AT_END = []  # called after the last case; each returns what went wrong, or ""


class Skip(Exception):
    """Raised by a case that cannot run here."""


def _skip_file(kind, error, trace):
    """A Skip outside of any case skips the whole test file."""
    if kind is not Skip or not sys.argv[0].endswith(".test"):
        return sys.__excepthook__(kind, error, trace)
    print(f"1..0 # SKIP {error}")
    sys.exit("".join(call() or "" for call in AT_END) or 0)


sys.excepthook = _skip_file


def case(function):
    CASES.append(function)
    return function


def equal(got, wanted, about=""):
    if got != wanted:
        raise AssertionError(
            f"{about or 'it'} is\n  {got!r}\nrather than\n  {wanted!r}")


def true(value, about):
    if not value:
        raise AssertionError(about)


def _pause(begin):
    """Polls become rarer as a wait goes on, so that it takes little CPU."""
    time.sleep(min(0.1, 0.01 + (time.monotonic() - begin) / 10))


def wait_until(condition, about, timeout_s=RESPONSE_S):
    """Poll for what happens on its own; the value that was waited for."""
    begin = time.monotonic()
    end = begin + timeout_s
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise AssertionError(f"{about}: not within {timeout_s} s")
        _pause(begin)


def until(condition, about):
    """wait_until(), for a state that a cluster or a backend must reach."""
    return wait_until(condition, about, SETTLE_S)


def until_equal(read, wanted, about):
    """until() `read()` returns `wanted`. A failure shows both values."""
    begin = time.monotonic()
    while (got := read()) != wanted and time.monotonic() < begin + SETTLE_S:
        _pause(begin)
    equal(got, wanted, f"after {SETTLE_S} s, {about}")


def wait_while_rising(condition, count, about, still_s=SETTLE_S):
    """Poll for what takes as long as the machine is slow: it fails only once
    `count()` has not changed for `still_s`."""
    begin = time.monotonic()
    last, end = count(), begin + still_s
    while not condition():
        now = count()
        if now != last:
            last, end = now, time.monotonic() + still_s
        if time.monotonic() > end:
            raise AssertionError(f"{about}: {last} for {still_s} s")
        _pause(begin)


def before_deadline(action):
    """Call `action(deadline)`, which must finish before that Unix second, such
    as the expiry of a key that it issues. If the machine is too slow for that,
    call it again with more time. Returns the deadline and the result."""
    allowed_s = 3
    while allowed_s < 2 * SETTLE_S:
        deadline = int(time.time()) + allowed_s
        try:
            result = action(deadline)
        except Exception:
            if time.time() < deadline:
                raise
        else:
            if time.time() < deadline:
                return deadline, result
        allowed_s *= 2
    raise AssertionError(f"the action never finished within {allowed_s // 2} s")


def say(text):
    for line in text.rstrip().split("\n"):
        print("# " + line[:500])


def report(number, passed, sentence):
    print(f"{'ok' if passed else 'not ok'} {number} - {sentence}", flush=True)
    return passed


def run_case(number, function):
    sentence = function.__name__.replace("_", " ").strip()
    begin = time.monotonic()
    try:
        function()
    except Skip as why:
        return report(number, True, f"{sentence} # SKIP {why}")
    except Exception:
        say(traceback.format_exc())
        return report(number, False, sentence)
    spent = time.monotonic() - begin
    if spent > 2:
        say(f"{spent:.1f} s")
    return report(number, True, sentence)


def run_end(number):
    """The last case: what all others shared is in order."""
    wrong = [text for text in (call() for call in AT_END) if text]
    for text in wrong:
        say(text)
    return report(number, not wrong, "every node ends cleanly")


def main():
    """Run all cases, or those whose names hold an argument's words."""
    wanted = [word.replace(" ", "_") for word in sys.argv[1:]]
    cases = [c for c in CASES
             if not wanted or any(w in c.__name__ for w in wanted)]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    print(f"1..{len(cases) + 1}", flush=True)
    good = bool(cases)
    if not good:
        say(f"no case has these words: {' '.join(sys.argv[1:])}")
    try:
        for number, function in enumerate(cases, 1):
            good = run_case(number, function) and good
    finally:
        good = run_end(len(cases) + 1) and good
    sys.exit(0 if good else 1)
