# SPDX-License-Identifier: Apache-2.0
"""Repeats a case in each browser engine that WEIR_TEST_BROWSERS names."""
import os
import sys

from lib.options import need
from lib.tap import Skip, case

ENGINES = ("chromium", "firefox", "webkit")
NAMED = os.environ.get("WEIR_TEST_BROWSERS", "").split()

if set(NAMED) - set(ENGINES):
    sys.exit(f"WEIR_TEST_BROWSERS takes these words: {' '.join(ENGINES)}")

_current = ["chromium"]


def engine():
    """The engine in which the running case opens its pages."""
    return _current[-1]


def need_browser():
    """An engine that the run has named is never skipped for being absent."""
    need("browser")
    if not NAMED and not os.path.exists("/usr/bin/chromium"):
        raise Skip("chromium is not installed")


def browser_case(function):
    """Like tap.case. Each engine but Chromium adds its name to the sentence."""
    def add(name):
        def run():
            _current.append(name)
            try:
                function()
            finally:
                _current.pop()

        run.__name__ = function.__name__ + f"_in_{name}" * (name != "chromium")
        case(run)

    for name in NAMED or ["chromium"]:
        add(name)
    return function
