/* SPDX-License-Identifier: Apache-2.0 */
/* A sentence never quotes an option's value, unless that is a path. */
#include "src/engine/nats/nats_options.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/engine/engine_frame.h"
#include "proto/engine/engine_options.h"
#include "proto/json/json.h"

#include <errno.h>

#define REPLICAS_MAX 5
#define DOMAIN_BYTES_MAX 128
#define FILE_START_BYTES 16384

static int parse_one(struct nats_options *o, const char *text, struct why *why)
{
    const struct {
        const char *name;
        const char **value;
    } texts[] = {{"token", &o->token},
                 {"credentials_file", &o->credentials_file},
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

/* libnats does not say which file it cannot open, and OpenSSL would prompt for
 * the passphrase of an encrypted key. */
static int check_file(const char *path, struct why *why)
{
    char start[FILE_START_BYTES];
    struct bytes text;
    FILE *file;

    if (path == NULL) {
        return 0;
    }
    file = fopen(path, "re");
    if (file == NULL) {
        return why_set(
            why, RC_MALFORMED, "cannot read '%s': %s", path, strerror(errno));
    }
    text = bytes_of(start, fread(start, 1, sizeof(start), file));
    (void)fclose(file);
    if (bytes_contain_text(text, "BEGIN ENCRYPTED") ||
        bytes_contain_text(text, "4,ENCRYPTED")) {
        return why_set(why, RC_MALFORMED, "'%s' must not be encrypted", path);
    }
    return 0;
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
    check(o->credentials_file == NULL ||
          natsOptions_SetUserCredentialsFromFiles(
              to, o->credentials_file, NULL) == NATS_OK);
}

int nats_options_apply(const struct nats_options *options,
                       const char *host,
                       natsOptions *to,
                       struct why *why)
{
    const char *ca_file = options->settings->ca_file;
    natsStatus status = NATS_OK;

    if (check_file(ca_file, why) < 0 ||
        check_file(options->cert_file, why) < 0 ||
        check_file(options->key_file, why) < 0 ||
        check_file(options->credentials_file, why) < 0) {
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
