/* SPDX-License-Identifier: Apache-2.0 */
/* src/cli/client: where the key comes from, and what of the command line is
 * refused before anything is sent. */
#include "src/cli/client/endpoint.h"

#include "proto/key/api_key.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <stdlib.h>

static struct endpoint endpoint;
static struct why why;

static int init(const char *key, const char *key_file, const char *url)
{
    const struct endpoint_arguments arguments = {
        .url = url,
        .key = key,
        .key_file = key_file,
    };

    why.text[0] = '\0';
    return endpoint_init(&endpoint, &arguments, &why);
}

static const char *key_file(const char *content)
{
    static char path[512];
    FILE *file;

    snprintf(path, sizeof(path), "%s/key", tap_temp_dir());
    file = fopen(path, "w");
    tap_check(file != NULL);
    fputs(content, file);
    fclose(file);
    return path;
}

static void key_is(const char *expected)
{
    tap_equal_text(buffer_view(&endpoint.key), expected);
    endpoint_done(&endpoint);
}

TAP_CASE(endpoint_takes_the_key_of_the_command_line_first)
{
    setenv("WEIR_API_KEY", "variable", 1);
    tap_equal(init("option", key_file("file"), "http://a"), RC_OK);
    key_is("option");
}

TAP_CASE(endpoint_takes_the_key_of_a_file_before_the_environment)
{
    setenv("WEIR_API_KEY", "variable", 1);
    tap_equal(init(NULL, key_file("file"), "http://a"), RC_OK);
    key_is("file");
}

TAP_CASE(endpoint_takes_the_key_of_the_environment)
{
    setenv("WEIR_API_KEY", "variable", 1);
    tap_equal(init(NULL, NULL, "http://a"), RC_OK);
    key_is("variable");
}

TAP_CASE(endpoint_says_how_to_give_a_key_where_there_is_none)
{
    setenv("WEIR_API_KEY", "", 1);
    tap_equal(init(NULL, NULL, "http://a"), RC_NOT_FOUND);
    unsetenv("WEIR_API_KEY");
    tap_equal(init(NULL, NULL, "http://a"), RC_NOT_FOUND);
    tap_check(strstr(why.text, "--key-file") != NULL);
    tap_check(strstr(why.text, "WEIR_API_KEY") != NULL);
}

TAP_CASE(endpoint_ignores_white_space_around_a_key)
{
    tap_equal(init(NULL, key_file(" \tkey-1\r\n\n"), "http://a"), RC_OK);
    key_is("key-1");
}

TAP_CASE(endpoint_refuses_keys_that_no_header_carries)
{
    tap_equal(init("two words", NULL, "http://a"), RC_MALFORMED);
    tap_check(strstr(why.text, "--key") != NULL);
    tap_check(strstr(why.text, "two words") == NULL);
    tap_equal(init("a\r\nb: c", NULL, "http://a"), RC_MALFORMED);
    tap_equal(init("\xc3\xa4", NULL, "http://a"), RC_MALFORMED);
    tap_equal(init("", NULL, "http://a"), RC_MALFORMED);
    tap_check(strstr(why.text, "empty") != NULL);
    tap_equal(init(NULL, key_file("\n"), "http://a"), RC_MALFORMED);
}

TAP_CASE(endpoint_takes_a_key_of_the_limit_and_no_longer)
{
    static char key[API_KEY_TEXT_BYTES_MAX + 2];

    memset(key, 'k', API_KEY_TEXT_BYTES_MAX);
    tap_equal(init(key, NULL, "http://a"), RC_OK);
    tap_equal(endpoint.key.len, API_KEY_TEXT_BYTES_MAX);
    endpoint_done(&endpoint);

    key[API_KEY_TEXT_BYTES_MAX] = 'k';
    tap_equal(init(key, NULL, "http://a"), RC_MALFORMED);
    tap_check(strstr(why.text, "longer") != NULL);
}

TAP_CASE(endpoint_says_which_key_file_it_cannot_read)
{
    tap_equal(init(NULL, "/nonexistent/key", "http://a"), RC_NOT_FOUND);
    tap_check(strstr(why.text, "/nonexistent/key") != NULL);
}

TAP_CASE(endpoint_refuses_a_ca_for_a_plain_url)
{
    const struct endpoint_arguments arguments = {
        .url = "http://a",
        .key = "key",
        .ca_file = "ca.pem",
    };

    tap_equal(endpoint_init(&endpoint, &arguments, &why), RC_MALFORMED);
    tap_check(strstr(why.text, "--ca") != NULL);
}

TAP_CASE(endpoint_takes_the_ca_of_the_environment_for_https_only)
{
    const struct endpoint_arguments arguments = {
        .url = "https://a",
        .key = "key",
        .ca_file = "option.pem",
    };

    setenv("WEIR_CA", "variable.pem", 1);
    tap_equal(init("key", NULL, "http://a"), RC_OK);
    endpoint_done(&endpoint);
    tap_check(init("key", NULL, "https://a") != RC_OK);
    tap_check(strstr(why.text, "variable.pem") != NULL);
    tap_check(endpoint_init(&endpoint, &arguments, &why) != RC_OK);
    tap_check(strstr(why.text, "option.pem") != NULL);
}

TAP_CASE(endpoint_says_what_is_wrong_with_a_url)
{
    tap_equal(init(NULL, NULL, "gopher://a"), RC_MALFORMED);
    tap_check(strstr(why.text, "gopher://a") != NULL);
}

TAP_CASE(endpoint_hands_its_server_and_key_to_connections)
{
    struct ws_client_options ws;
    struct http_client_options http;

    tap_equal(init("k", NULL, "http://[::1]:8080/event"), RC_OK);
    ws = endpoint_ws_options(&endpoint);
    http = endpoint_http_options(&endpoint);

    tap_equal_text(bytes_text(ws.target.host), "::1");
    tap_equal(ws.target.port, 8080);
    tap_check(ws.target.tls == NULL);
    tap_equal_text(ws.who.host, "[::1]:8080");
    tap_equal_text(ws.who.api_key, "k");
    tap_equal_text(bytes_text(http.authority), "[::1]:8080");
    tap_equal_text(bytes_text(http.path), "/event");
    tap_equal_text(http.api_key, "k");
    endpoint_done(&endpoint);
}

TAP_CASE(endpoint_channel_has_one_slash_in_front)
{
    static const char *const forms[] = {
        "default/room", "/default/room", "default/room/", "/default/room/"};
    struct buffer out;

    for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
        buffer_init(&out, 64);
        endpoint_channel(forms[i], &out);
        tap_equal_text(buffer_view(&out), "/default/room");
        buffer_done(&out);
    }
    buffer_init(&out, 64);
    endpoint_channel("", &out);
    tap_equal_text(buffer_view(&out), "/");
    buffer_done(&out);
}

TAP_CASE(endpoint_done_accepts_what_was_never_begun)
{
    struct endpoint none = {0};

    endpoint_done(&none);
    tap_check(none.pool == NULL);
}

TAP_MAIN()
