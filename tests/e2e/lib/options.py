# SPDX-License-Identifier: Apache-2.0
"""The environment variables that select what a run of the tests does.

WEIR_TEST_WITHOUT   a list of PARTS; the cases that need one are skipped
WEIR_TEST_BRIEF     if not empty, soak tests run one small round
WEIR_TEST_BROWSERS  the engines of browser cases; see browsers.py
WEIR_TEST_SEED      replaces the fixed seed, to search for failures
WEIR_TEST_SHARDS    the shards of a node whose test sets none, instead of 2"""
import os
import sys

from lib.tap import Skip

PARTS = {"kafka", "kafka-cluster", "postgres", "browser", "languages"}
WITHOUT = set(os.environ.get("WEIR_TEST_WITHOUT", "").split())
SEED = int(os.environ.get("WEIR_TEST_SEED") or 1)
SHARDS = int(os.environ.get("WEIR_TEST_SHARDS") or 2)

if WITHOUT - PARTS:
    sys.exit(f"WEIR_TEST_WITHOUT takes these words: {' '.join(sorted(PARTS))}")


def need(part):
    assert part in PARTS
    if part in WITHOUT:
        raise Skip(f"WEIR_TEST_WITHOUT has {part}")


def size(brief, full):
    return brief if os.environ.get("WEIR_TEST_BRIEF") else full
