# SPDX-License-Identifier: Apache-2.0
"""A certificate authority for one test, run with openssl."""
import ssl
import subprocess

from lib.node import directory


class Authority:
    def __init__(self, name=None, days=30, parent=None):
        signer = ("-CA", parent.file, "-CAkey", parent.key) if parent else ()
        self.file, self.key = self._create(
            name or f"ca-{id(self)}", "-days", str(days), *signer,
            "-addext", "keyUsage=keyCertSign")  # Python 3.13 requires it

    @staticmethod
    def _create(name, *more):
        path = directory()
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
             "ec_paramgen_curve:P-256", "-noenc", "-subj", f"/CN={name}",
             "-out", path / "certificate.pem", "-keyout", path / "key.pem",
             *more], check=True, capture_output=True)
        return path / "certificate.pem", path / "key.pem"

    def issue(self, name):
        """The files of a certificate for 127.0.0.1 and of its key."""
        return self._create(name, "-CA", self.file, "-CAkey", self.key,
                            "-addext", "subjectAltName=IP:127.0.0.1",
                            "-addext", "basicConstraints=CA:FALSE")

    def server(self, client_certificates=False):
        """A server's TLS context, which may require a client certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.issue("server"))
        if client_certificates:
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_verify_locations(self.file)
        return context
