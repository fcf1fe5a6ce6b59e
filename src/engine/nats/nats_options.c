/* SPDX-License-Identifier: Apache-2.0 */
/* A sentence never quotes an option's value, unless that is a path. */
#include "src/engine/nats/nats_options.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "proto/engine/engine_frame.h"
#include "proto/engine/engine_options.h"
#include "proto/json/json.h"
#include "src/engine/nats/nats_nkey.h"

#include <errno.h>

#define REPLICAS_MAX 5
#define STREAM_BYTES_MIN ((uint64_t)1 << 20) /* holds the largest event */
#define DOMAIN_BYTES_MAX 128
#define FILE_START_BYTES ((size_t)1 << 20) /* a JWT can list many subjects */

static int parse_one(struct nats_options *o, const char *text, struct why *why)
{
    const struct {
        const char *name;
        const char **value;
    } texts[] = {{"token", &o->token},
                 {"credentials_file", &o->credentials_file},
                 {"nkey_file", &o->nkey_file},
                 {"cert_file", &o->cert_file},
                 {"key_file", &o->key_file},
                 {"domain", &o->domain}};
    const char *equals = strchr(text, '=');
    struct bytes name = bytes_of(text, (size_t)(equals - text));

    if (equals[1] == '\0') {
        return why_set(why, RC_MALFORMED, "each option must be NAME=VALUE");
    }
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        if (bytes_equal_text(name, texts[i].name)) {
            *texts[i].value = equals + 1;
            return 0;
        }
    }
    if (bytes_equal_text(name, "max_bytes")) {
        return text_size(bytes_text(equals + 1), &o->max_bytes) &&
                       o->max_bytes >= STREAM_BYTES_MIN &&
                       o->max_bytes <= INT64_MAX
                   ? 0
                   : why_set(why,
                             RC_MALFORMED,
                             "the option 'max_bytes' must be a size of at "
                             "least 1M, such as 500M or 10G");
    }
    check(bytes_equal_text(name, "replicas"));
    if (!text_decimal(bytes_text(equals + 1), &o->replicas) ||
        o->replicas == 0 || o->replicas > REPLICAS_MAX) {
        return why_set(
            why, RC_MALFORMED, "the option 'replicas' must be 1 to 5");
    }
    return 0;
}

static const char *conflict(const struct nats_options *o)
{
    if ((o->cert_file == NULL) != (o->key_file == NULL)) {
        return "the options 'cert_file' and 'key_file' must be set together";
    }
    if (o->nkey_file != NULL && o->credentials_file != NULL) {
        return "set only one of the options 'nkey_file' and 'credentials_file'";
    }
    if (o->cert_file != NULL && !o->settings->tls) {
        return "the option 'cert_file' needs tls = true";
    }
    if (o->domain != NULL && (!text_is_word(bytes_text(o->domain), "-_") ||
                              strlen(o->domain) > DOMAIN_BYTES_MAX)) {
        return "the option 'domain' must be at most 128 letters, digits, '-' "
               "and '_'";
    }
    return o->settings->servers.count == 0 ? "the engine has no servers" : "";
}

void nats_options_parse(const struct engine_settings *settings,
                        struct nats_options *ret)
{
    *ret = (struct nats_options){.settings = settings};
    if (engine_options_check_names(settings, &ret->invalid) != 0) {
        return;
    }
    for (size_t i = 0; i < settings->options.count; i++) {
        if (parse_one(ret, settings->options.items[i], &ret->invalid) < 0) {
            return;
        }
    }
    (void)why_set(&ret->invalid, RC_MALFORMED, "%s", conflict(ret));
}

const char *nats_options_error(natsStatus status)
{
    const char *text = nats_GetLastError(NULL);
    const char *end = text != NULL ? strstr(text, "): ") : NULL;

    return end != NULL && end[3] != '\0' ? end + 3 : natsStatus_GetText(status);
}

/* libnats does not say which file it cannot open. `ret` is empty. */
static int read_start(const char *path, struct buffer *ret, struct why *why)
{
    AUTO_FREE char *start = alloc_raw(FILE_START_BYTES);
    FILE *file = fopen(path, "re");
    size_t len = file != NULL ? fread(start, 1, FILE_START_BYTES, file) : 0;
    int error = file == NULL || ferror(file) ? errno : 0;

    if (file != NULL) {
        (void)fclose(file);
    }
    buffer_init(ret, FILE_START_BYTES);
    buffer_append(ret, bytes_of(start, len));
    explicit_bzero(start, len);
    return error == 0 ? 0
                      : why_set(why,
                                RC_MALFORMED,
                                "cannot read '%s': %s",
                                path,
                                strerror(error));
}

/* OpenSSL would prompt for the passphrase of an encrypted key. */
static int check_pem(const char *path, struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {0};
    int rc = path != NULL ? read_start(path, &text, why) : 0;

    if (bytes_contain_text(buffer_view(&text), "BEGIN ENCRYPTED") ||
        bytes_contain_text(buffer_view(&text), "4,ENCRYPTED")) {
        return why_set(why, RC_MALFORMED, "'%s' must not be encrypted", path);
    }
    return rc;
}

/* libnats could read these files itself, but only as plain ASCII. */
static int apply_nkey(const struct nats_options *o,
                      natsOptions *to,
                      struct why *why)
{
    bool bare = o->nkey_file != NULL;
    const char *name = bare ? "nkey_file" : "credentials_file";
    const char *path = bare ? o->nkey_file : o->credentials_file;
    CLEANUP(buffer_wipe) struct buffer saved = {0};
    CLEANUP(buffer_wipe) struct buffer text = {.cap = 2 * FILE_START_BYTES};
    const char *fault;

    if (path == NULL) {
        return 0;
    }
    if (read_start(path, &saved, why) < 0) {
        return RC_MALFORMED;
    }
    if (plain_text_decode(buffer_view(&saved), &text, why) < 0) {
        return why_wrap(why, RC_MALFORMED, "the %s '%s'", name, path);
    }
    fault = bare ? nats_nkey_apply(buffer_view(&text), to)
                 : nats_nkey_apply_jwt(buffer_view(&text), to);
    return fault == NULL
               ? 0
               : why_set(
                     why, RC_MALFORMED, "the %s '%s' %s", name, path, fault);
}

/* libnats copies credentials into its CONNECT message without escaping them. */
static char *escaped(const char *text)
{
    CLEANUP(buffer_wipe) struct buffer out = {0};

    if (text == NULL) {
        return NULL;
    }
    buffer_init(&out, ENGINE_FRAME_BODY_BYTES_MAX);
    json_escape(bytes_text(text), &out);
    return texts_string(buffer_view(&out));
}

static void apply_login(const struct nats_options *o, natsOptions *to)
{
    AUTO_FREE char *user = escaped(o->settings->user);
    AUTO_FREE char *password = escaped(o->settings->password);
    AUTO_FREE char *token = escaped(o->token);

    check(natsOptions_SetUserInfo(to, user, password) == NATS_OK &&
          natsOptions_SetToken(to, token) == NATS_OK);
}

int nats_options_apply(const struct nats_options *options,
                       const char *host,
                       natsOptions *to,
                       struct why *why)
{
    const char *ca_file = options->settings->ca_file;
    natsStatus status = NATS_OK;

    if (check_pem(ca_file, why) < 0 || check_pem(options->cert_file, why) < 0 ||
        check_pem(options->key_file, why) < 0 ||
        apply_nkey(options, to, why) < 0) {
        return RC_MALFORMED;
    }
    apply_login(options, to);
    if (options->settings->tls) {
        status = natsOptions_SetSecure(to, true);
    }
    if (status == NATS_OK && options->settings->tls) {
        status = natsOptions_SetExpectedHostname(to, host);
    }
    if (status == NATS_OK && ca_file != NULL) {
        status = natsOptions_LoadCATrustedCertificates(to, ca_file);
    }
    if (status == NATS_OK && options->cert_file != NULL) {
        status = natsOptions_LoadCertificatesChain(
            to, options->cert_file, options->key_file);
    }
    if (status != NATS_OK) {
        return why_set(why,
                       RC_MALFORMED,
                       "cannot set up TLS: %s",
                       nats_options_error(status));
    }
    return 0;
}
