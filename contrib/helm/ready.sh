# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The readiness probe. The chart copies it into the pod's template, without the
# comments, so that it changes together with the image.
#
#     ready.sh SCHEME LOOPBACK PORT SERVICE SERVICE_PORT
#
# A pod that passes /readyz/publish is ready, and one that fails /readyz is not.
# Between the two, the node cannot know whether it is cut off or the last one
# alive. The probe then asks the clients' Service for /readyz/publish:
#
#     200          Another pod can publish, so this one leaves.
#     No response  The Service has pods that this one cannot reach; it leaves.
#                  But it stays if the Service did not respond before the fault
#                  either, as under a NetworkPolicy.
#     Only 503     No pod is better, so it stays.
#     A refusal    The Service is empty, so it returns.
scheme=$1 loopback=$2 port=$3 service=$4 service_port=$5

# The file counts the probes in a row that have failed. A negative number is a
# grace: that many probes pass although another pod may be better. The file
# lasts as long as the pod.
file=/dev/shm/weir-ready
# A minute, for a pod that returns to an empty Service.
grace=-12
# An hour, for a pod that has never been able to publish. A rolling restart
# waits for each pod, and the first ones with a new secret have too few peers.
first_grace=-720

# This file counts the Service's timeouts in a row while the pod could publish.
# A node notices a cut before the count reaches this limit.
timeouts=$file-timeouts timeouts_max=3
silent=0
[[ ! -s $timeouts ]] || read -r silent <"$timeouts"

# The kubelet's variable has the address even if this pod cannot reach DNS.
variable=${service//-/_}_SERVICE_HOST
variable=${variable^^}
service=${!variable:-$service}

# ask HOST PORT PATH SECONDS: sets `status` to a number, `timeout` or nothing.
# No process outlives its parent, because the node reaps no orphans.
ask() {
    # shellcheck disable=SC2016 # for the inner shell
    local client=(bash -c 'IFS= read -rd "" text; exec 3<>"/dev/tcp/$0/$1" &&
        printf %s "$text" >&3 && read -r text <&3 && echo "$text"' "$1" "$2")
    [[ $scheme == http ]] || client=(openssl s_client -quiet -noservername
        -no-CAfile -no-CApath -no-CAstore -connect "[$1]:$2")
    response=$(printf 'GET %s HTTP/1.0\r\nhost: 127.0.0.1\r\n\r\n' "$3" |
        timeout "$4" "${client[@]}" 2>/dev/null)
    case $? in
    124) status=timeout ;;
    127) echo "the probe needs timeout and ${client[0]}" && exit 1 ;;
    *) status=${response:9:3} ;;
    esac
}

pass() {
    echo "$1" >"$file"
    exit 0
}

# After two failures, the Service sends no more clients here. Some have come
# back since the node sent them away, so SIGUSR1 makes it do that again. The
# signal is repeated each minute, for load balancers that are slower.
fail() {
    count=$((count < 0 ? 1 : count + 1))
    echo "$count" >"$file"
    ((count % 12 == 4)) && [[ $(</proc/1/comm) == weir ]] && kill -USR1 1
    echo "$1"
    exit 1
}

leave() {
    ((count >= 0)) || pass $((count + 1))
    fail "this node cannot publish, and $1"
}

# At first, about once a minute, and again at once after a timeout.
try_service() {
    [[ ! -s $timeouts ]] ||
        ((RANDOM % 12 == 0 || (silent > 0 && silent < timeouts_max))) ||
        return 0
    local status
    ask "$service" "$service_port" /livez 2
    [[ $status == timeout ]] || silent=-1
    echo $((silent + 1)) >"$timeouts"
}

ask "$loopback" "$port" /readyz/publish 5
[[ $status != 200 ]] || try_service
# If no pod reaches another, the first waits until the others have left, and
# then finds only itself. So the Service does not become empty.
[[ $status != 200 ]] || pass $((${HOSTNAME##*-} == 0 ? -2 : 0))
[[ $status == 503 ]] || { echo 'the node does not respond' && exit 1; }

count=$first_grace
[[ ! -s $file ]] || read -r count <"$file"
ask "$loopback" "$port" /readyz 5
if [[ $status != 200 ]]; then
    ((count >= grace)) || { echo 'the node fails /readyz' && exit 1; }
    fail 'the node fails /readyz'
fi

for _ in {1..8}; do # the Service may choose this pod
    ask "$service" "$service_port" /readyz/publish 2
    case $status in
    200) leave 'another pod can' ;;
    timeout)
        ((silent < timeouts_max)) || break
        leave 'does not reach the ready pods'
        ;;
    503) ;;
    *) pass $((count < grace ? count : grace)) ;;
    esac
done
pass $((count < 0 ? count : 0))
