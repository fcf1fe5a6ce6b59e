/* SPDX-License-Identifier: Apache-2.0 */
/* A provider's variables and default addresses are those of AWS's SDKs. */
#include "src/config/load/load_aws.h"

#include "base/cleanup.h"
#include "base/rc.h"
#include "base/text.h"
#include "proto/proxy/ip.h"
#include "src/config/load/access_keys.h"
#include "src/io/os/file.h"
#include "src/node/common/aws_provider.h"

#include <stdlib.h>

#define CONTAINER_URL "http://169.254.170.2"
#define IMDS_URL "http://169.254.169.254"
#define URL_BYTES_MAX 4096

static int take_key(const struct auth_account *key,
                    struct aws_options *o,
                    struct why *why)
{
    struct bytes id = bytes_text(key->id);
    struct bytes token = key->session_token;
    const char *wrong = aws_credentials_fault(id, key->secret, token);

    if (wrong != NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "%s is too long or has an invalid character; write it "
                       "without quotes or a comment",
                       wrong);
    }
    o->credentials = aws_credentials_new(id, key->secret, token);
    return 0;
}

static int read_credentials(struct aws_options *o, struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = ACCESS_KEYS_BYTES_MAX};
    const char *profile = o->profile != NULL ? o->profile : "default";
    struct auth_rules *owner = auth_rules_new();
    struct auth_accounts *keys = &owner->access_keys;
    int rc = file_read_text(o->credentials_file, &text, why);

    if (rc == 0) {
        rc = access_keys_parse(buffer_view(&text), profile, keys, why);
    }
    if (rc == 0) {
        rc = keys->count == 1
                 ? take_key(keys->items, o, why)
                 : why_set(why,
                           RC_MALFORMED,
                           "expected one profile [%.100s], but found %zu; "
                           "aws.profile selects another",
                           profile,
                           keys->count);
    }
    auth_rules_unref(owner);
    return rc == 0 ? 0 : why_wrap(why, rc, "aws.credentials_file");
}

/* `given`, or else the variable unless it is empty; may be NULL. */
static const char *or_variable(const char *given, const char *name)
{
    const char *value = given != NULL ? given : getenv(name);

    return value != NULL && value[0] != '\0' ? value : NULL;
}

/* Whether a token and a key may travel to and from this valid URL. */
static bool is_private(const char *url)
{
    static const char *const networks[] = {"127.0.0.0/8",
                                           "::1",
                                           "169.254.170.2",
                                           "169.254.170.23",
                                           "fd00:ec2::23"};
    const char *start = strchr(url, '/') + 2;
    struct bytes authority = bytes_of(start, strcspn(start, "/?#"));
    struct ip_network network;
    struct ip ip;

    if (bytes_starts_with(bytes_text(url), bytes_text("https:"))) {
        return true;
    }
    if (bytes_contain_text(authority, "@")) {
        return false;
    }
    for (size_t i = 0; i < sizeof(networks) / sizeof(networks[0]); i++) {
        if (ip_parse_authority(authority, &ip) &&
            ip_network_parse(bytes_text(networks[i]), &network) &&
            ip_within(&ip, &network, 1)) {
            return true;
        }
    }
    return bytes_equal_nocase(ip_without_port(authority), "localhost");
}

/* These two fill in `p`, or `url` in place of its URL. They return what is
 * wrong, or NULL. */
static const char *find_container(struct aws_provider *p, struct buffer *url)
{
    const char *path =
        or_variable(NULL, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");

    p->token_file =
        or_variable(p->token_file, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    if (p->token_file == NULL) {
        p->token = or_variable(NULL, "AWS_CONTAINER_AUTHORIZATION_TOKEN");
    }
    if (p->url != NULL) {
        return NULL;
    }
    if (path != NULL) {
        buffer_printf(url, CONTAINER_URL "%s", path);
        return path[0] == '/' ? NULL
                              : "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must "
                                "begin with /";
    }
    p->url = or_variable(NULL, "AWS_CONTAINER_CREDENTIALS_FULL_URI");
    if (p->url == NULL) {
        return "needs aws.credentials_endpoint, "
               "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or "
               "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    }
    return backend_url_valid(p->url) && is_private(p->url)
               ? NULL
               : "AWS_CONTAINER_CREDENTIALS_FULL_URI must be an https:// URL, "
                 "or have a loopback, ECS or EKS address";
}

static const char *find_web_identity(struct aws_provider *p,
                                     const char *region,
                                     struct buffer *url)
{
    const char *session = or_variable(NULL, "AWS_ROLE_SESSION_NAME");

    p->session_name = session != NULL ? session : "weir";
    p->role_arn = or_variable(p->role_arn, "AWS_ROLE_ARN");
    p->token_file = or_variable(p->token_file, "AWS_WEB_IDENTITY_TOKEN_FILE");
    if (p->role_arn == NULL ||
        !bytes_starts_with(bytes_text(p->role_arn), bytes_text("arn:"))) {
        return "needs a role's ARN in aws.role_arn or AWS_ROLE_ARN";
    }
    if (p->token_file == NULL) {
        return "needs aws.token_file or AWS_WEB_IDENTITY_TOKEN_FILE";
    }
    if (p->url != NULL) {
        return NULL;
    }
    region =
        or_variable(or_variable(region, "AWS_REGION"), "AWS_DEFAULT_REGION");
    if (region == NULL || !text_is_word(bytes_text(region), "-")) {
        return "needs aws.credentials_endpoint, or a region in aws.region or "
               "AWS_REGION";
    }
    buffer_printf(url,
                  "https://sts.%s.amazonaws.com%s",
                  region,
                  strncmp(region, "cn-", 3) == 0 ? ".cn" : "");
    return NULL;
}

static int check_token(const struct aws_provider *p, struct why *why)
{
    CLEANUP(aws_provider_fetch_done) struct aws_provider_fetch fetch;
    int rc = 0;

    aws_provider_fetch_init(&fetch, p);
    if (p->token_file != NULL) {
        rc = file_read_text(p->token_file, &fetch.token, why);
    }
    return rc != 0 ? rc : aws_provider_check_token(&fetch, why);
}

static int load_provider(struct aws_options *o, struct why *why)
{
    CLEANUP(buffer_done) struct buffer url = {.cap = URL_BYTES_MAX};
    struct aws_provider p = o->provider;
    const char *wrong = NULL;
    int rc;

    if (p.kind == AWS_PROVIDER_CONTAINER) {
        wrong = find_container(&p, &url);
    } else if (p.kind == AWS_PROVIDER_WEB_IDENTITY) {
        wrong = find_web_identity(&p, o->region, &url);
    } else {
        p.url = or_variable(p.url, "AWS_EC2_METADATA_SERVICE_ENDPOINT");
        buffer_text(&url, IMDS_URL);
    }
    buffer_u8(&url, '\0');
    p.url = p.url != NULL || url.overflowed ? p.url : (const char *)url.data;
    /* Only a container endpoint may have a query. */
    if (wrong == NULL && !backend_endpoint_valid(p.url) &&
        (p.kind != AWS_PROVIDER_CONTAINER || !backend_url_valid(p.url))) {
        wrong = "its endpoint is invalid: " AWS_ENDPOINT_EXPECTED;
    }
    rc = wrong != NULL ? why_set(why, RC_MALFORMED, "%s", wrong)
                       : check_token(&p, why);
    if (rc != 0) {
        return why_wrap(why,
                        rc,
                        "aws.credentials_provider = %s",
                        aws_provider_name(p.kind));
    }
    o->credentials = aws_credentials_provided(&p);
    return 0;
}

/* The message for a setting that the provider would ignore, or NULL. */
static const char *misplaced(const struct aws_options *o)
{
    const struct aws_provider *p = &o->provider;

    if (o->credentials_file != NULL && p->kind != AWS_PROVIDER_FILE) {
        return "aws.credentials_file: needs aws.credentials_provider = file";
    }
    if (o->profile != NULL && o->credentials_file == NULL) {
        return "aws.profile: needs aws.credentials_file";
    }
    if (p->url != NULL && p->kind == AWS_PROVIDER_FILE) {
        return "aws.credentials_endpoint: needs aws.credentials_provider = "
               "container, web_identity or imds";
    }
    if (p->token_file != NULL && p->kind != AWS_PROVIDER_CONTAINER &&
        p->kind != AWS_PROVIDER_WEB_IDENTITY) {
        return "aws.token_file: needs aws.credentials_provider = container or "
               "web_identity";
    }
    if (p->role_arn != NULL && p->kind != AWS_PROVIDER_WEB_IDENTITY) {
        return "aws.role_arn: needs aws.credentials_provider = web_identity";
    }
    return NULL;
}

int load_aws(struct aws_options *o, struct why *why)
{
    for (size_t i = AWS_LAMBDA; i < AWS_SERVICE_COUNT; i++) {
        if (o->endpoints[i] != NULL &&
            !backend_endpoint_valid(o->endpoints[i])) {
            return why_set(why,
                           RC_MALFORMED,
                           "%s: " AWS_ENDPOINT_EXPECTED,
                           aws_services[i].setting);
        }
    }
    if (o->region != NULL && (strlen(o->region) >= AWS_WORD_BYTES_MAX ||
                              !text_is_word(bytes_text(o->region), "-"))) {
        return why_set(
            why, RC_MALFORMED, "aws.region: expected a name such as eu-west-1");
    }
    if (misplaced(o) != NULL) {
        return why_set(why, RC_MALFORMED, "%s", misplaced(o));
    }
    if (o->provider.kind != AWS_PROVIDER_FILE) {
        return load_provider(o, why);
    }
    return o->credentials_file != NULL ? read_credentials(o, why) : 0;
}
