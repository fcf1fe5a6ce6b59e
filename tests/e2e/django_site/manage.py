# SPDX-License-Identifier: Apache-2.0
"""The settings of the site that django.test runs. It starts in a project of the
guides, creates its users, and serves the address in its argument."""
import os
import sys

import django
from django.conf import settings
from django.core.management import call_command

settings.configure(
    SECRET_KEY=os.urandom(32).hex(),
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF="views",
    LOGIN_URL="/login",
    LOGIN_REDIRECT_URL="/room",
    LOGOUT_REDIRECT_URL="/login",
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes",
                    "django.contrib.sessions"],
    MIDDLEWARE=["django.middleware.security.SecurityMiddleware",
                "django.contrib.sessions.middleware.SessionMiddleware",
                "django.middleware.csrf.CsrfViewMiddleware",
                "django.contrib.auth.middleware.AuthenticationMiddleware"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3",
                           "NAME": "site.db", "OPTIONS": {"timeout": 60}}},
    # Creating the tables at once is faster, and so is this hash.
    MIGRATION_MODULES=dict.fromkeys(["auth", "contenttypes", "sessions"]),
    PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates",
                "DIRS": [os.getcwd(), os.path.dirname(__file__)]}],
    LOGGING={"version": 1, "disable_existing_loggers": False,
             "handlers": {"stderr": {"class": "logging.StreamHandler"}},
             "loggers": {"django.server": {"level": "ERROR"},
                         "weir": {"level": "ERROR"},
                         "django.request": {"level": "ERROR",
                                            "handlers": ["stderr"]}}})
django.setup()
call_command("migrate", run_syncdb=True, verbosity=0)
for name in "ann", "bob":
    django.contrib.auth.get_user_model().objects.create_user(
        name, password=f"password of {name}")
call_command("runserver", sys.argv[1], use_reloader=False)
