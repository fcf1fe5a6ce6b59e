/* SPDX-License-Identifier: Apache-2.0 */
/* The digits are those of text_time(), in another order. */
#include "proto/http/http_date.h"

#include "base/larger.h"
#include "base/text.h"

#define DAY_S 86400
#define SECONDS_MAX UINT64_C(253402300799) /* the end of the year 9999 */

void http_date_print(uint64_t unix_s, char ret[HTTP_DATE_LEN])
{
    static const char form[] = "ddd, 00 mmm 0000 00:00:00 GMT";
    static const char days[] = "ThuFriSatSunMonTueWed"; /* 1970 began so */
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    uint64_t s = smaller(unix_s, SECONDS_MAX);
    char time[TEXT_TIME_LEN]; /* 1994-11-06T08:49:37.000Z */
    uint64_t month = 1;

    text_time(s * 1000, time);
    (void)text_decimal(bytes_of(time + 5, 2), &month);
    memcpy(ret, form, HTTP_DATE_LEN);
    memcpy(ret, days + 3 * (s / DAY_S % 7), 3);
    memcpy(ret + 5, time + 8, 2);
    memcpy(ret + 8, months + 3 * (month - 1), 3);
    memcpy(ret + 12, time, 4);
    memcpy(ret + 17, time + 11, 8);
}
