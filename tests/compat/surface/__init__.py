# SPDX-License-Identifier: Apache-2.0
"""Observers of weir's public surface, for surface.test."""
