# SPDX-License-Identifier: Apache-2.0
"""How long tests wait before they report a hang, in seconds.

WEIR_TEST_TIMEOUT_SCALE multiplies every limit, for slow machines."""
import os

SCALE = float(os.environ.get("WEIR_TEST_TIMEOUT_SCALE") or 1)

RESPONSE_S = 10 * SCALE  # one response from an idle node
SETTLE_S = 60 * SCALE  # a cluster, a backend or a loaded node reaches a state
HANG_S = 240 * SCALE  # an external program or a whole scenario ends
