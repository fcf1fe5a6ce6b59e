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
    def _create(name, *more, before=()):
        path = directory()
        subprocess.run(
            [*before, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
             "ec_paramgen_curve:P-256", "-noenc", "-subj", f"/CN={name}",
             "-out", path / "certificate.pem", "-keyout", path / "key.pem",
             *more], check=True, capture_output=True)
        return path / "certificate.pem", path / "key.pem"

    def issue(self, name, address="127.0.0.1", days=30, before=()):
        """The files of a certificate and of its key. `before` is that of a
        Clock, for a certificate that was issued at another time."""
        kind = "DNS" if address[-1].isalpha() and ":" not in address else "IP"
        return self._create(name, "-CA", self.file, "-CAkey", self.key,
                            "-addext", f"subjectAltName={kind}:{address}",
                            "-addext", "basicConstraints=CA:FALSE",
                            "-days", str(days), before=before)

    def server(self, client_certificates=False):
        """A server's TLS context, which may require a client certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.issue("server"))
        if client_certificates:
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_verify_locations(self.file)
        return context
