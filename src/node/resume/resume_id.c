/* SPDX-License-Identifier: Apache-2.0 */
/* Each part between separators scores for what words and numbers do not
 * explain. A time halves the score that an id needs, since only clients that
 * chose their ids at the same moment can collide. SST's ids are a time and
 * eight random hexadecimal digits. */
#include "src/node/resume/resume_id.h"

#include "base/check.h"
#include "base/text.h"
#include "proto/appsync/client_msg.h"

#include <string.h>

#define SCORE_NEEDED 20
#define SCORE_HEX_DIGIT 2
#define SCORE_ODD_PAIR 3
#define SCORE_CASE_CHANGE 1
#define SCORE_PART_MIN 4 /* less is a name such as "v2" */

#define DAY_S UINT64_C(86400)
#define TIME_AGE_S_MAX (30 * DAY_S)

/* The letters that commonly follow each letter in English words. */
static const char *const followers[26] = {
    "bcdfgiklmnprstuvy",
    "aeilorsu",
    "acehiklortu",
    "adeiorsuy",
    "acdefgilmnpqrstvwxy",
    "aefiou",
    "aehinru",
    "aeiort",
    "abcdefglmnoprstvz",
    "",
    "es",
    "adeilostuy",
    "abeimopsy",
    "acdefgiknostv",
    "abcdgiklmnoprstuvw",
    "aeiloprstu",
    "u",
    "acdegiklmnorstuvy",
    "acehiopstuy",
    "acehiloprstuy",
    "abcdeilmnprst",
    "aei",
    "aehiors",
    "cp",
    "nps",
    "e",
};

static bool is_digit(uint8_t c)
{
    return c <= '9';
}

static bool is_upper(uint8_t c)
{
    return c >= 'A' && c <= 'Z';
}

static unsigned value_of(uint8_t c)
{
    return is_digit(c) ? c - (unsigned)'0' : (c | 0x20U) - 'a' + 10;
}

/* The length of the recent Unix time, in seconds, milliseconds or microseconds,
 * that `text` starts with; 0 if there is none. */
static size_t time_length(struct bytes text, uint64_t now_s)
{
    static const unsigned bases[] = {10, 16, 36};

    for (size_t b = 0; b < sizeof(bases) / sizeof(bases[0]); b++) {
        uint64_t value = 0;

        for (size_t i = 0; i < text.len && value_of(text.data[i]) < bases[b] &&
                           value < UINT64_MAX / 64;
             i++) {
            value = value * bases[b] + value_of(text.data[i]);
            for (uint64_t unit = 1; unit <= 1000000; unit *= 1000) {
                if (value >= (now_s - TIME_AGE_S_MAX) * unit &&
                    value <= (now_s + DAY_S) * unit) {
                    return i + 1;
                }
            }
        }
    }
    return 0;
}

/* Decimal digits alone are a counter or a date, and letters a word: "feed". */
static bool is_hexadecimal(struct bytes part)
{
    size_t letters = 0;

    for (size_t i = 0; i < part.len; i++) {
        if (value_of(part.data[i]) >= 16) {
            return false;
        }
        letters += !is_digit(part.data[i]);
    }
    return letters > 0 && letters < part.len;
}

static bool is_padding(const uint8_t *text, size_t i)
{
    return i > 0 && text[i] == text[i - 1] &&
           (text[i] == '0' || (i > 1 && text[i] == text[i - 2]));
}

/* Whether no number and no word, in any usual case, has `i` after `i - 1`. */
static bool is_odd_pair(const uint8_t *text, size_t i)
{
    uint8_t a = text[i - 1];
    uint8_t b = text[i];

    if (is_digit(a) || is_digit(b)) {
        return is_digit(a) != is_digit(b);
    }
    if (i > 1 && is_upper(text[i - 2]) + is_upper(a) + is_upper(b) == 2) {
        return true;
    }
    return strchr(followers[value_of(a) - 10], b | 0x20) == NULL;
}

static unsigned score_of(struct bytes part, uint64_t now_s, bool *has_time)
{
    bool hexadecimal = is_hexadecimal(part);
    bool timed = false; /* a second time in one part is chance */
    unsigned score = 0;

    for (size_t i = 0; i < part.len; i++) {
        size_t time = timed ? 0 : time_length(bytes_from(part, i), now_s);

        if (time > 0) {
            *has_time = timed = true;
            i += time - 1;
        } else if (is_padding(part.data, i)) {
            continue;
        } else if (hexadecimal) {
            score += SCORE_HEX_DIGIT;
        } else if (i > 0 && is_odd_pair(part.data, i)) {
            score += SCORE_ODD_PAIR;
        } else if (i > 0 &&
                   is_upper(part.data[i]) != is_upper(part.data[i - 1])) {
            score += SCORE_CASE_CHANGE;
        }
    }
    /* A few odd pairs among many letters are where words meet. */
    return score >= SCORE_PART_MIN && (timed || 4 * score >= 3 * part.len)
               ? score
               : 0;
}

/* All subscribers of a channel know the random parts of its name. */
static void blank_channel(uint8_t *text, size_t len, struct bytes channel)
{
    struct bytes segment;

    while (bytes_split(&channel, '/', &segment)) {
        for (size_t i = 0; segment.len > 4 && i + segment.len <= len; i++) {
            if (memcmp(text + i, segment.data, segment.len) == 0) {
                memset(text + i, '-', segment.len);
            }
        }
    }
}

bool resume_id_is_random(struct bytes id,
                         struct bytes channel,
                         uint64_t wall_ms)
{
    uint8_t text[CLIENT_MSG_ID_BYTES_MAX] = {0};
    struct bytes rest = bytes_of(text, id.len);
    struct bytes part;
    bool has_time = false;
    unsigned score = 0;

    if (id.len < RESUME_ID_BYTES_MIN || text_is_uuid(id)) {
        return id.len >= RESUME_ID_BYTES_MIN;
    }
    check(id.len <= sizeof(text));
    for (size_t i = 0; i < id.len; i++) {
        text[i] = id.data[i] == '_' || id.data[i] == '+' ? '-' : id.data[i];
    }
    blank_channel(text, id.len, channel);
    while (bytes_split(&rest, '-', &part)) {
        score += score_of(part, wall_ms / 1000, &has_time);
    }
    return score >= (has_time ? SCORE_NEEDED / 2 : SCORE_NEEDED);
}
