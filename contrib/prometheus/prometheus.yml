# SPDX-License-Identifier: Apache-2.0
# How Prometheus asks weir's nodes for their metrics, which
# doc/reference/metrics.md explains. /metrics needs a monitor key, which can
# change nothing:
#     weir key issue --issuer issuer --monitor --id prometheus --valid 365d >key
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - weir.rules.yml

scrape_configs:
  - job_name: weir # the alerts know the nodes by this name
    authorization:
      credentials_file: /etc/prometheus/weir-key
    # For the nodes of doc/operate/deployment.md, with a copy of their ca.pem.
    # For plain HTTP, delete `scheme` and `tls_config`, and change 8443 to 8080.
    scheme: https
    tls_config:
      ca_file: /etc/prometheus/weir-ca.pem
    static_configs:
      - targets:
          - 10.0.0.1:8443
          - 10.0.0.2:8443
          - 10.0.0.3:8443
