/* SPDX-License-Identifier: Apache-2.0 */
/* MEMBERS is posted before the links send anything, so it precedes the parts.
 */
#include "src/io/survey/survey_mail.h"

#include "base/alloc.h"

#include <stdlib.h>

#define QUESTIONS_MAX 256

struct mail survey_mail_new(enum survey_mail_kind kind,
                            uint64_t node,
                            const struct peer_survey *survey)
{
    struct survey_mail *mail =
        alloc_zero(sizeof(*mail) + survey->topic.len + survey->json.len);
    uint8_t *at = (uint8_t *)(mail + 1);

    mail->kind = kind;
    mail->node = node;
    mail->survey = *survey;
    mail->survey.topic = bytes_keep(&at, survey->topic);
    mail->survey.json = bytes_keep(&at, survey->json);
    return (struct mail){.kind = MAIL_SURVEY, .content = mail};
}

void survey_mail_send(struct survey_mail *mail,
                      struct hub *hub,
                      struct survey_mail_inbox *inbox)
{
    if (mail->kind == SURVEY_MAIL_PART) {
        hub_survey_respond(hub, mail->node, &mail->survey);
        free(mail);
        return;
    }
    mail->kind = SURVEY_MAIL_MEMBERS;
    mail->member_count = hub_survey_ask(hub, &mail->survey, mail->members);
    mailbox_post(inbox->mailbox,
                 &(struct mail){.kind = MAIL_SURVEY, .content = mail},
                 1);
}

void survey_mail_receive(struct survey_mail_inbox *inbox,
                         uint64_t node,
                         const struct peer_frame *frame)
{
    bool asks = frame->kind == PEER_SURVEY;
    struct mail mail;

    if (asks && atomic_load(&inbox->questions) >= QUESTIONS_MAX) {
        return;
    }
    atomic_fetch_add(&inbox->questions, asks);
    mail = survey_mail_new(
        asks ? SURVEY_MAIL_ASK : SURVEY_MAIL_PART, node, &frame->survey);
    mailbox_post(inbox->mailbox, &mail, 1);
}

void survey_mail_drop(struct mailbox *mailbox)
{
    const struct mail *mail;
    size_t count = mailbox_take(mailbox, &mail);

    for (size_t i = 0; i < count; i++) {
        if (mail[i].kind == MAIL_SURVEY) {
            free(mail[i].content);
        }
    }
}
