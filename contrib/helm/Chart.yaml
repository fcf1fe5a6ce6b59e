# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: weir
description: A clustered pub/sub server with persistent replay
type: application
kubeVersion: ">=1.21.0-0"
# `make pages` copies both versions from configure.ac.
version: "0.21.0"
appVersion: "0.21.0"
