# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What with-docker and with-kubernetes share. Sourcing it starts the calling
# script again in namespaces and cgroups of its own. There it has a private
# /run, /etc, /var and /opt and no route to the outside, and cannot change the
# kernel's machine-wide settings. $STATE has the daemons' data and logs. It is
# in $TMPDIR, which must lie outside those four directories and not on
# overlayfs. Everything is removed when the script ends.
#
# The status is 77 if the machine lacks something, and the last line on standard
# error then says what. A daemon that does not start is an ordinary failure.
set -euo pipefail
tools=${CONTAINER_TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/weir-containers}

lacks() {
    echo "${0##*/} needs $*" >&2
    exit 77
}

# The new cgroups are below the caller's, so that its limits still apply.
make_cgroups() {
    local kind path parent cgroup
    while IFS=: read -r _ kind path; do
        kind=${kind#name=}
        parent=/sys/fs/cgroup/${kind:-unified}$path
        cgroup=$parent/${STATE##*/}
        mkdir "$cgroup" || lacks 'writable cgroups'
        cgroups+=("$cgroup")
        [[ $kind != cpuset ]] || cp "$parent"/cpuset.{cpus,mems} "$cgroup"
    done </proc/self/cgroup
}

# shellcheck disable=SC2317 # a trap calls it
remove_all() {
    local cgroup
    # All processes of a PID namespace end with its first one.
    [[ -z $child ]] || kill -KILL "$child" 2>/dev/null || true
    for cgroup in "${cgroups[@]}"; do
        for _ in {1..100}; do
            ! find "$cgroup" -depth -type d -delete 2>/dev/null || break
            sleep 0.2
        done
    done
    rm -rf --one-file-system "$STATE"
}

# run_privately ARGUMENT...: runs the calling script, and exits with its status.
run_privately() {
    local cgroup status=0
    local unshare=(unshare --cgroup --ipc --mount-proc --net --pid --uts
        --kill-child)
    ((EUID == 0)) || lacks root
    [[ -d /sys/fs/cgroup/memory ]] || lacks 'cgroups of version 1'
    "${unshare[@]}" true || lacks namespaces
    [[ -e $tools/complete ]] || lacks 'the programs that contrib/setup' \
        '--containers fetches on Debian 12, with micromamba'
    STATE=$(mktemp -dt containers.XXXXXX) cgroups=() child=
    trap remove_all EXIT
    # A signal often comes twice: to the process group, and from the caller.
    trap 'trap "" HUP INT TERM; exit 1' HUP INT TERM
    chmod 755 "$STATE"
    make_cgroups
    (
        for cgroup in "${cgroups[@]}"; do
            echo 0 >"$cgroup/cgroup.procs"
        done
        exec env --default-signal=INT,QUIT STATE="$STATE" PRIVATE=yes \
            "${unshare[@]}" "$tools/debian/usr/bin/tini-static" -- "$0" "$@"
    ) <&0 &
    child=$!
    wait "$child" || status=$?
    child=
    exit "$status"
}

mount_directories() {
    local name layers
    mount -t tmpfs run /run
    # An interruption kills the command, which then cannot remove its files.
    export TMPDIR=$STATE/tmp
    mkdir -m 1777 "$TMPDIR"
    for name in etc var opt; do
        layers=$STATE/$name
        mkdir -p "$layers"/{upper,work}
        mount -t overlay overlay "/$name" \
            -o "lowerdir=/$name,upperdir=$layers/upper,workdir=$layers/work" ||
            lacks "overlayfs, and a TMPDIR that can hold its layers"
    done
}

# Shows only this namespace's network devices and cgroups.
mount_sys() {
    local kind place
    mount -t sysfs sysfs /sys
    mount -t tmpfs cgroup /sys/fs/cgroup
    while IFS=: read -r _ kind _; do
        [[ $kind ]] || continue
        place=/sys/fs/cgroup/${kind#name=}
        mkdir "$place"
        mount -t cgroup -o "${kind/name=/none,name=}" cgroup "$place"
    done </proc/self/cgroup
    mount -o remount,bind,ro /sys
}

# Only net/ belongs to the namespace and stays writable. The daemons insist on
# writing some other settings, so they get copies of those.
protect_kernel_settings() {
    local name
    mount --bind /proc/sys /proc/sys
    mount --bind /proc/sys/net /proc/sys/net
    mount -o remount,bind,ro /proc/sys
    for name in vm/{overcommit_memory,panic_on_oom} kernel/panic{,_on_oops} \
        kernel/keys/root_max{keys,bytes}; do
        cat "/proc/sys/$name" >"/run/${name//\//.}"
        mount --bind "/run/${name//\//.}" "/proc/sys/$name"
    done
}

link_programs() {
    local name libraries
    libraries=$tools/debian/usr/lib/$(uname -m)-linux-gnu
    mkdir /run/bin
    ln -sf "$tools"/debian/usr/{sbin,bin}/* /run/bin
    ln -s "$tools"/conda/bin/{kube*,helm,etcd,coredns,docker-compose,traefik} \
        /run/bin
    for name in ip{,6}tables{,-save,-restore}; do
        ln -sf xtables-legacy-multi "/run/bin/$name"
    done
    echo "$libraries" >/etc/ld.so.conf.d/zz-containers.conf
    ldconfig -X
    export PATH=/run/bin:$PATH XTABLES_LIBDIR=$libraries/xtables
}

set_up_network() {
    local kind
    ip link set lo up
    hostname node
    rm -f /etc/hosts /etc/resolv.conf
    printf '127.0.0.1 localhost node\n::1 localhost\n' >/etc/hosts
    echo 'nameserver 127.0.0.1' >/etc/resolv.conf
    unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
    for kind in veth bridge; do
        ip link add probe type "$kind" || lacks "$kind devices in the kernel"
        ip link delete probe
    done
    iptables --wait -t nat -S >/dev/null || lacks 'iptables with NAT'
}

# daemon PROGRAM ARGUMENT...
daemon() {
    "$@" </dev/null &>"$STATE/$1.log" &
}

# await COMMAND...: repeats it until it succeeds, for up to four minutes.
await() {
    local end=$((SECONDS + 240))
    until "$@" &>/dev/null; do
        if ((SECONDS > end)); then
            tail -n 5 "$STATE"/*.log >&2
            echo "${0##*/}: this never succeeded: $*" >&2
            exit 1
        fi
        sleep 0.5
    done
}

[[ $PPID == 1 && -n ${PRIVATE-} ]] || run_privately "$@"
unset PRIVATE
mount_directories
mount_sys
protect_kernel_settings
mount --make-rshared /
link_programs
set_up_network
