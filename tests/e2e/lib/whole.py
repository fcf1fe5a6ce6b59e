# SPDX-License-Identifier: Apache-2.0
"""The test of the assembled product: the users of whole_users.py on the
deployment of whole_site.py, through steady traffic and each ordinary fault.

The scenario runs once, and each case then checks one of its results."""
import contextlib
import fcntl
import time
import types

from lib import network, tap
from lib.packages import node_modules
from lib.prometheus import need_prometheus
from lib.timeouts import SETTLE_S
from lib.whole_hosts import OUTSIDE
from lib.whole_site import Site
from lib.whole_users import Access, Application, Outcome, Users, add_case

NO_ROUTE_S = 10
# An expiry, a kill, a lost route, three restarts and a cut. Each may move a
# client twice, since a proxy needs a moment to notice a node's state.
MOVES_MAX = 2 * 7
# An alert needs a scrape and then an evaluation, each a minute away at most.
ALERT_S = 120 + SETTLE_S
DEAD = "WeirMemberDead"
# The faults can also cause these alerts, depending on when Prometheus scrapes.
POSSIBLE_ALERTS = {"WeirNotReady", "WeirCutOff", "WeirLinkMissing",
                   "WeirTooFewCopies", "WeirUnfit"}


@contextlib.contextmanager
def turn_to_start():
    """Two cores cannot start the users of several proxies' tests at once."""
    with open(__file__) as shared:
        fcntl.flock(shared, fcntl.LOCK_EX)
        yield


def run_scenario(site, application):
    """All users are on the node that is killed, and on the one that is cut off.
    Returns the users."""
    first, second, _ = site.nodes
    with turn_to_start(), site.only_to(first):
        site.proxy.restart(routes=True)  # it has connections to the others
        users = Users(Access(
            site.url, site.app_url, str(site.proxy.authority.file),
            first.read("key").strip(),
            site.issue_key("--subscribe '/default/*'"),
            first.read("jwt.secret").strip()), application)
        users.await_expiry()
        users.await_served("the expiry of a token")
    users.await_served("steady traffic")

    # The node stays dead during the next fault, for Prometheus to notice.
    site.kill(first)
    users.await_served("a killed node")
    with site.only_to(second):
        site.proxy.restart(routes=False)
        time.sleep(NO_ROUTE_S)
        site.proxy.restart(routes=True)
        users.await_served("a time without a route")
    with contextlib.suppress(AssertionError):  # a case of its own reports it
        tap.wait_until(lambda: DEAD in site.alerts(), DEAD, ALERT_S)
    site.revive(first)

    site.cut_off(second)
    users.await_served("a cut-off node")
    site.heal()

    for node in site.nodes:
        site.restart(node)
        users.await_served(f"the restart of {node.name}")
    for node in site.nodes:
        site.count_refusals(node)
    site.proxy.say_changes()
    return users


def main(proxy_class, by_name=True):
    done = types.SimpleNamespace(site=None)
    outcome = Outcome()

    def the_steps_make_a_cluster():
        site.follow_page(by_name)
        site.add_application(application.configure, application.address)
        done.site = site

    def the_faults_happen():
        tap.true(done.site, "the deployment is up")
        outcome.record(run_scenario(site, application), MOVES_MAX)

    def no_limit_refuses():
        outcome.need()
        tap.equal(dict(site.refusals), {}, "the nodes' count of refusals")

    def alerts_fit():
        outcome.need()
        tap.equal(site.alerts() - POSSIBLE_ALERTS, {DEAD}, "the set of alerts")

    network.enter()
    network.need()
    need_prometheus()
    node_modules()
    site = Site(proxy_class)
    application = Application(OUTSIDE)
    behind = f"behind {proxy_class.__name__}"
    add_case(f"the page's steps make a cluster {behind}",
             the_steps_make_a_cluster)
    add_case(f"the nodes come through every fault {behind}", the_faults_happen)
    outcome.add_cases(behind)
    add_case(f"{behind}, no limit refuses a user", no_limit_refuses)
    add_case(f"{behind}, Prometheus reports the dead node and no false alarm",
             alerts_fit)
    tap.main()
