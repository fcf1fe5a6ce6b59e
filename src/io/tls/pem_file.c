/* SPDX-License-Identifier: Apache-2.0 */
/* OpenSSL reads the decoded text through a memory BIO. */
#include "src/io/tls/pem_file.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "src/io/os/file.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <time.h>

#define PEM_BYTES_MAX ((size_t)16 << 20)

struct pem_file {
    struct buffer text;
    BIO *bio;
};

static void pem_close(struct pem_file *f)
{
    BIO_free(f->bio);
    buffer_wipe(&f->text);
}

static int pem_open(struct pem_file *f, const char *path, struct why *why)
{
    int rc;

    buffer_init(&f->text, PEM_BYTES_MAX);
    rc = file_read_text(path, &f->text, why);
    if (rc == 0) {
        f->bio = BIO_new_mem_buf(f->text.len > 0 ? (char *)f->text.data : "",
                                 (int)f->text.len);
        check(f->bio != NULL);
        ERR_clear_error();
    }
    return rc;
}

int pem_file_use_chain(SSL_CTX *ssl, const char *path, struct why *why)
{
    CLEANUP(pem_close) struct pem_file f = {0};
    pem_password_cb *ask = SSL_CTX_get_default_passwd_cb(ssl);
    int rc = pem_open(&f, path, why);
    bool good;
    X509 *x;

    if (rc != 0) {
        return rc;
    }
    x = PEM_read_bio_X509_AUX(f.bio, NULL, ask, NULL);
    good = x != NULL && SSL_CTX_use_certificate(ssl, x) == 1;
    X509_free(x);
    while (good && (x = PEM_read_bio_X509(f.bio, NULL, ask, NULL)) != NULL) {
        good = SSL_CTX_add1_chain_cert(ssl, x) == 1;
        X509_free(x);
    }
    /* The end of the text is the only acceptable reason to stop. */
    if (!good || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
        return RC_MALFORMED;
    }
    ERR_clear_error();
    return 0;
}

int pem_file_use_key(SSL_CTX *ssl, const char *path, struct why *why)
{
    CLEANUP(pem_close) struct pem_file f = {0};
    int rc = pem_open(&f, path, why);
    EVP_PKEY *key;

    if (rc != 0) {
        return rc;
    }
    key = PEM_read_bio_PrivateKey(
        f.bio, NULL, SSL_CTX_get_default_passwd_cb(ssl), NULL);
    rc =
        key != NULL && SSL_CTX_use_PrivateKey(ssl, key) == 1 ? 0 : RC_MALFORMED;
    EVP_PKEY_free(key);
    return rc;
}

static bool is_named(const SSL_CTX *ssl, const X509 *x)
{
    const STACK_OF(X509_NAME) *names = SSL_CTX_get_client_CA_list(ssl);

    for (int i = 0; i < sk_X509_NAME_num(names); i++) {
        if (X509_NAME_cmp(sk_X509_NAME_value(names, i),
                          X509_get_subject_name(x)) == 0) {
            return true;
        }
    }
    return false;
}

static bool trust(SSL_CTX *ssl, const X509_INFO *item, bool for_clients)
{
    X509_STORE *store = SSL_CTX_get_cert_store(ssl);

    if (item->crl != NULL && X509_STORE_add_crl(store, item->crl) != 1) {
        return false;
    }
    return item->x509 == NULL ||
           (X509_STORE_add_cert(store, item->x509) == 1 &&
            (!for_clients || is_named(ssl, item->x509) ||
             SSL_CTX_add_client_CA(ssl, item->x509) == 1));
}

int pem_file_trust(SSL_CTX *ssl,
                   const char *path,
                   bool for_clients,
                   struct why *why)
{
    CLEANUP(pem_close) struct pem_file f = {0};
    int rc = pem_open(&f, path, why);
    STACK_OF(X509_INFO) *items = NULL;
    bool good = true;
    bool any = false;

    if (rc != 0) {
        return rc;
    }
    items = PEM_X509_INFO_read_bio(
        f.bio, NULL, SSL_CTX_get_default_passwd_cb(ssl), NULL);
    for (int i = 0; good && i < sk_X509_INFO_num(items); i++) {
        const X509_INFO *item = sk_X509_INFO_value(items, i);

        any = any || item->x509 != NULL || item->crl != NULL;
        good = trust(ssl, item, for_clients);
    }
    if (items != NULL && !any) {
        ERR_raise(ERR_LIB_X509, X509_R_NO_CERTIFICATE_OR_CRL_FOUND);
    }
    sk_X509_INFO_pop_free(items, X509_INFO_free);
    return good && any ? 0 : RC_MALFORMED;
}

static uint64_t seconds_of(const ASN1_TIME *time)
{
    struct tm parts;
    time_t seconds = ASN1_TIME_to_tm(time, &parts) ? timegm(&parts) : 0;

    return seconds > 0 ? (uint64_t)seconds : 0;
}

void pem_file_describe(X509 *x, struct pem_file_certificate *ret)
{
    *ret = (struct pem_file_certificate){
        .subject = X509_subject_name_hash(x),
        .start_s = seconds_of(X509_get0_notBefore(x)),
        .expiry_s = seconds_of(X509_get0_notAfter(x))};
    (void)X509_NAME_get_text_by_NID(
        X509_get_subject_name(x), NID_commonName, ret->name, sizeof(ret->name));
}

size_t pem_file_certificates(const char *path,
                             struct pem_file_certificate *ret,
                             size_t max)
{
    CLEANUP(pem_close) struct pem_file f = {0};
    char passphrase[] = ""; /* so that OpenSSL never prompts for one */
    size_t count = 0;
    struct why why;
    X509 *x;

    if (pem_open(&f, path, &why) != 0) {
        return 0;
    }
    while (count < max &&
           (x = PEM_read_bio_X509_AUX(f.bio, NULL, NULL, passphrase)) != NULL) {
        pem_file_describe(x, &ret[count++]);
        X509_free(x);
    }
    ERR_clear_error();
    return count;
}

int pem_file_check_encoding(const char *path, struct why *why)
{
    CLEANUP(pem_close) struct pem_file f = {0};

    /* Whoever opens it reports a file that cannot be read. */
    return pem_open(&f, path, why) == RC_UNSUPPORTED ? RC_UNSUPPORTED : 0;
}
