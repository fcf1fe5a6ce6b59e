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
    static_configs:
      - targets:
          - weir1.example.com:8080
          - weir2.example.com:8080
          - weir3.example.com:8080
    # Over TLS: the port is that of tls.listen, and
    # scheme: https
    # tls_config:
    #   ca_file: /etc/prometheus/weir-ca.pem # of an authority of your own
