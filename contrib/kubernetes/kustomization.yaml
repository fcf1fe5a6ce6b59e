# SPDX-License-Identifier: Apache-2.0
# A cluster of three nodes without Helm; see doc/operate/kubernetes.md. In this
# directory, with the image of contrib/docker where the cluster finds it:
#
#     umask 077
#     weir key secret >secret
#     weir key issuer issuer
#     kubectl apply -k .
#
# Keys are made with the file issuer, which stays here: weir key issue. Clients
# in the cluster are served at http://weir:8080.
resources: [weir.yaml]
images:
  - name: weir
    newName: weir
    newTag: latest
generatorOptions:
  disableNameSuffixHash: true # nodes take changes as they run
configMapGenerator:
  - name: weir
    files: [weir.conf]
secretGenerator:
  - name: weir
    files: [secret, issuer.pub]
