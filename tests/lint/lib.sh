# SPDX-License-Identifier: Apache-2.0
# Helpers of the lints, which say in TAP what they looked for. A finding is a
# line of text; a lint that looks for nothing finds nothing, so each also plants
# a fault in a tree of its own ($planted) and has to find that.
# shellcheck shell=sh

: "${top_srcdir:=$(cd "$(dirname "$0")/../.." && pwd)}"
: "${top_builddir:=$top_srcdir}"
: "${AWK:=awk}"
: "${CC:=cc}"
: "${NM:=nm}"
# The top folders that hold C.
folders=$(sed 's/#.*//; s/[/ :].*//; /^$/d' "$top_srcdir/LAYERS" | sort -u)
lib_count=0

planted=$(mktemp -d)
trap 'rm -rf "$planted"' EXIT

# lib_sources ROOT: our C files below ROOT, as paths from there.
lib_sources() {
    (cd "$1" && for folder in $folders; do
        test ! -d "$folder" || find "$folder" -name '*.[ch]' \
            ! -name '*.pb-c.[ch]' ! -path '*/node_modules/*'
    done | sort)
}

# lib_changed_sources ROOT: the same for slow lints. If WEIR_TEST_SINCE names a
# commit, the project's files that still equal it are left out.
lib_changed_sources() {
    if [ -n "${WEIR_TEST_SINCE-}" ] && [ "$1" = "$top_srcdir" ] &&
        changed=$(git -C "$1" diff --name-only "$WEIR_TEST_SINCE" -- &&
            git -C "$1" ls-files --others --exclude-standard); then
        printf '%s\n' "$changed" >"$planted/changed"
        lib_sources "$1" | grep -xFf "$planted/changed" || :
    else
        lib_sources "$1"
    fi
}

# lib_objects: what our C files but the tests' were compiled to, as paths from
# the build directory. What older sources left there is passed over.
lib_objects() {
    lib_sources "$top_srcdir" | sed -n '/^tests/d; s/\.c$/.o/p' |
        (cd "$top_builddir" && xargs ls)
}

# lib_layers ROOT: what LAYERS says there, a pair on each line: a folder, and a
# folder or an outside header that it may include.
lib_layers() {
    "$AWK" -F '[:|]' '
        function inside(folder, name) {
            return folder == name || index(folder, name "/") == 1
        }
        function give(folder, what) {
            print folder, what
            given[folder] = given[folder] " " what
        }
        /^#/ || NF < 2 { next }
        {
            folder = $1
            gsub(/ /, "", folder)
            for (i = 1; i <= count; i++) {
                if (inside(folder, folders[i])) {
                    n = split(given[folders[i]], names, " ")
                    for (j = 1; j <= n; j++) {
                        give(folder, names[j])
                    }
                }
            }
            n = split($2, names, " ")
            for (j = 1; j <= n; j++) {
                found = 0
                for (i = 1; i <= count; i++) {
                    if (inside(folders[i], names[j])) {
                        give(folder, folders[i])
                        found = 1
                    }
                }
                if (!found) {
                    print "LAYERS: " folder " names " names[j] \
                        ", which does not stand above it"
                }
            }
            n = split($3, names, " ")
            for (j = 1; j <= n; j++) {
                give(folder, names[j])
            }
            give(folder, folder)
            folders[++count] = folder
        }' "$1/LAYERS"
}

# lib_plant FILE: standard input becomes a file of the planted tree.
lib_plant() {
    mkdir -p "$planted/$(dirname "$1")"
    cat >"$planted/$1"
}

# lib_none NAME FINDINGS
lib_none() {
    lib_count=$((lib_count + 1))
    if [ -z "$2" ]; then
        echo "ok $lib_count - $1"
    else
        printf '%s\n' "$2" | sed 's/^/# /'
        echo "not ok $lib_count - $1"
    fi
}

# lib_some NAME FINDINGS: the planted fault was found.
lib_some() {
    lib_count=$((lib_count + 1))
    if [ -n "$2" ]; then
        echo "ok $lib_count - finds $1"
    else
        echo "not ok $lib_count - finds $1"
    fi
}

# lib_skip NAME REASON
lib_skip() {
    lib_count=$((lib_count + 1))
    echo "ok $lib_count - $1 # SKIP $2"
}

lib_end() {
    echo "1..$lib_count"
}
