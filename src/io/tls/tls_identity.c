/* SPDX-License-Identifier: Apache-2.0 */
/* Expiry is not checked: the server decides, and stored settings must load. */
#include "src/io/tls/tls_identity.h"

#include "base/check.h"
#include "base/rc.h"
#include "src/io/tls/tls_context.h"

#include <openssl/err.h>
#include <openssl/pem.h>

int tls_identity_check(const char *certificate,
                       const char *key,
                       struct why *why)
{
    BIO *certificate_text = BIO_new_mem_buf(certificate, -1);
    BIO *key_text = BIO_new_mem_buf(key, -1);
    const char *fault = NULL;
    EVP_PKEY *pair;
    X509 *leaf;

    check(certificate_text != NULL && key_text != NULL);
    leaf = PEM_read_bio_X509(
        certificate_text, NULL, tls_context_refuse_passphrase, NULL);
    pair = PEM_read_bio_PrivateKey(
        key_text, NULL, tls_context_refuse_passphrase, NULL);
    if (leaf == NULL) {
        fault = "the client certificate is not in PEM format; give a path as "
                "client_certificate_file";
    } else if (pair == NULL) {
        fault = "the client key is not an unencrypted private key in PEM "
                "format; give a path as client_key_file";
    } else if (X509_check_private_key(leaf, pair) != 1) {
        fault = "the client key does not match the client certificate";
    }
    EVP_PKEY_free(pair);
    X509_free(leaf);
    BIO_free(key_text);
    BIO_free(certificate_text);
    ERR_clear_error();
    return fault == NULL ? 0 : why_set(why, RC_MALFORMED, "%s", fault);
}
