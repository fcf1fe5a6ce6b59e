# SPDX-License-Identifier: Apache-2.0
"""Installs each module as a package with py.typed. Type checkers ignore an
installed single module, but weir.py stays one file that users can copy."""
import re
from pathlib import Path

import setuptools  # type: ignore[import]
from setuptools.command.build_py import build_py  # type: ignore[import]


class BuildPackages(build_py):  # type: ignore[misc]
    def get_module_outfile(self, build_dir: str, package: object,
                           module: str) -> str:
        return str(Path(build_dir, module, "__init__.py"))

    def build_module(self, module: str, module_file: str,
                     package: object) -> None:
        target = Path(self.get_module_outfile(self.build_lib, package, module))
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(Path(module_file).read_bytes())
        target.with_name("py.typed").touch()


def description() -> str:
    """The README for a package index, where relative links lead nowhere."""
    readme = Path(__file__).with_name("README.md").read_text("utf-8")
    return re.sub(r"\[([^][]+)\]\(\.\./\.\./([^)#]+)[^)]*\)",
                  r"\1 (weir's `\2`)", readme)


if __name__ == "__main__":
    setuptools.setup(cmdclass={"build_py": BuildPackages},
                     long_description=description(),
                     long_description_content_type="text/markdown")
