# SPDX-License-Identifier: Apache-2.0
"""login.mjs, members.mjs and chat.mjs of the guides, with Django's login,
logout and CSRF protection in place of their stand-ins."""
import json
import os
import time
from pathlib import Path
from urllib.parse import urlencode

import jwt
import weir
from django.contrib.auth.decorators import login_required
from django.contrib.auth.views import LoginView, LogoutView
from django.http import HttpResponse, JsonResponse
from django.shortcuts import render
from django.urls import path
from django.utils.html import format_html
from django.utils.safestring import mark_safe
from django.views.decorators.cache import never_cache
from django.views.decorators.csrf import csrf_exempt
from django.views.decorators.http import require_POST
from django.views.static import serve

ROOM = "/chat/team"
NODES = os.environ["WEIR_URLS"].split()
COOKIE = {"key": "weir_token", "path": "/event/stream", "samesite": "Strict"}
NO_MEMBER = "You are not a member of this room"

joined = {"ann": 0, "bob": 0}


def token_for(user, lifetime_s=600):
    return jwt.encode({"iss": "app", "sub": user.username,
                       "exp": int(time.time()) + lifetime_s},
                      Path("jwt.secret").read_text().strip(), "HS256")


def deleting_cookie(view):
    def wrapped(request):
        response = view(request)
        if request.method == "POST":
            response.delete_cookie(**COOKIE)
        return response
    return wrapped


@never_cache
@login_required
def renew(request):
    if request.user.username != request.GET["user"]:
        return HttpResponse(status=403)
    lifetime_s = int(os.environ["TOKEN_LIFETIME_S"])
    response = HttpResponse()
    response.set_cookie(**COOKIE, value=token_for(request.user, lifetime_s),
                        max_age=lifetime_s, httponly=True)
    return response


def for_members(view):
    """The view also gets a client with the user's token."""
    @login_required
    def wrapped(request):
        if request.user.username not in joined:
            return HttpResponse(NO_MEMBER, status=401)
        with weir.Client(NODES, token_for(request.user)) as client:
            return view(request, client)
    return wrapped


@for_members
def room(request, client):
    page = client.history(ROOM, last=50)
    query = urlencode({"channel": ROOM, "after": page.next})
    return render(request, "room.html", {
        "url": f"/event/stream?{query}", "user": request.user.username,
        "page": request.GET.get("page", 1),
        "items": mark_safe("".join(it.event for it in page.events))})


@require_POST
@for_members
def send(request, client):
    try:
        client.publish(ROOM, request.POST["text"], tries=1)
    except weir.Refused as error:
        text = "Please slow down" if error.status == 429 else str(error)
        return HttpResponse(text, "text/plain", status=error.status)
    return HttpResponse()


@require_POST
@login_required
def remove(request, user):
    del joined[user]
    with weir.Client(NODES, os.environ["WEIR_API_KEY"]) as client:
        client.recheck(user=user, channel=ROOM)
    return HttpResponse(status=204)


def handler(decide):
    """A node has no CSRF token, and signs its requests instead."""
    @csrf_exempt
    def view(request):
        if not weir.verify(Path("hook.secret").read_text().strip(),
                           request.headers, request.body):
            return HttpResponse(status=401)
        call = json.loads(request.body)
        user = call["identity"] and call["identity"]["sub"]
        allowed = not user or (call["info"]["channel"]["path"] == ROOM and
                               user in joined)
        return JsonResponse(decide(call, user) if allowed else {
            "errorType": "UnauthorizedException", "error": NO_MEMBER})
    return view


@handler
def on_subscribe(call, user):
    return {"notBefore": joined.get(user, 0)}


@handler
def on_publish(call, user):
    return {"events": [
        {"id": event["id"], "payload": format_html(
            "<li>{}: {}</li>", user or "system", event["payload"])}
        for event in call["events"]]}


urlpatterns = [
    path("login",
         deleting_cookie(LoginView.as_view(template_name="login.html"))),
    path("logout", deleting_cookie(LogoutView.as_view())),
    path("renew", renew),
    path("room", never_cache(room)),
    # Without no-store, a browser may keep the running page for Back.
    path("cached-room", room),
    path("send", send),
    path("remove/<user>", remove),
    path("subscribe", on_subscribe),
    path("publish", on_publish),
    path("", lambda request: HttpResponse("Welcome")),
    path("<path>", serve, {"document_root": "public"}),
]
