# SPDX-License-Identifier: Apache-2.0
# The manual as a site. At the top of the source tree:
#
#     mkdocs build -f contrib/site/mkdocs.yml    # writes b/site
#     mkdocs serve -f contrib/site/mkdocs.yml    # serves it on 127.0.0.1:8000
#
# hooks.py supplies the pages, the navigation (doc/README.md) and the redirects
# (moved.txt).
site_name: weir
docs_dir: ../../doc
site_dir: ../../b/site
strict: true
use_directory_urls: false
hooks: [hooks.py]
watch: [../../doc, ../../README.md]
extra_css: [site.css, code.css]
theme:
  name: readthedocs
  highlightjs: false  # it would be loaded from another host
  navigation_depth: 2
markdown_extensions:
  - toc: {permalink: "#"}
  - codehilite: {guess_lang: false}
