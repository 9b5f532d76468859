# Shared by all scripts: paths, error reporting and building the programs.
# Source this file instead of running it.
# shellcheck shell=bash

root=$(cd -- "${BASH_SOURCE[0]%/*}/../.." && pwd)
if [[ -n ${CARGO_TARGET_DIR-} && $CARGO_TARGET_DIR != /* ]]; then
  export CARGO_TARGET_DIR=$PWD/$CARGO_TARGET_DIR
fi
target=${CARGO_TARGET_DIR:-$root/target}
# `dist` builds faster programs, more slowly: for packages and benchmarks.
profile=${CHATTY_PROFILE:-release}
programs=$target/${profile/#dev/debug}
# Set if the caller has already built the programs in that folder, which skips the check for changed sources.
built=${CHATTY_BUILT-}

# The script's name in messages, such as `cluster` or `bench files`.
script=${0##*/}
[[ ! $0 =~ /lib/(bench|dev)/[^/]+$ ]] || script="${BASH_REMATCH[1]} $script"

say() { printf '%s\n' "$*" >&2; }

die() {
  say "$script: $*"
  exit 1
}

# Reports a usage error and exits.
usage_error() {
  say "$script: $*"
  say "$script --help says more"
  exit 2
}

print_header() { sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$0"; }

# Handles --help by printing the comment at the top of the script.
show_help() { # [ARGUMENT…]
  [[ ${1-} == --help || ${1-} == -h ]] || return 0
  print_header
  exit
}

# Runs one of the scripts in a folder of scripts/lib, or lists them with the first line of their help.
dispatch() { # FOLDER [NAME [ARGUMENT…]]
  local folder=$root/scripts/lib/$1 file
  if [[ ${2:---help} != --help && $2 != -h ]]; then
    [[ $2 != */* && -f $folder/$2 ]] || usage_error "unknown name '$2'"
    exec "$folder/$2" "${@:3}"
  fi
  print_header
  echo
  for file in "$folder"/*; do printf '  %-13s %s\n' "${file##*/}" "$(sed -n '2s/^# //p' "$file")"; done
}

# Handles --help for a script that passes its options to a program, without building anything. Prints the program's
# help if it is built, and otherwise the comment at the top of the script.
answer_help() { # PROGRAM [ARGUMENT…]
  local program=$programs/$1 word
  shift
  for word in "$@"; do
    case $word in
      --) return 0 ;;
      --help | -h)
        if [[ -x $program ]]; then
          are_programs_new || say "$script: the sources are newer than the program that says this"
          exec "$program" "$@"
        fi
        print_header
        printf '\n%s\n' 'The options are listed here once it is built. The first start does that, in about ten minutes.'
        exit
        ;;
    esac
  done
}

# Checks for a system program and installs it if this user can. Otherwise prints how to install it and fails.
need() { # PROGRAM PACKAGES PURPOSE
  command -v "$1" >/dev/null && return
  if [[ $(id -u) == 0 ]] && command -v apt-get >/dev/null; then
    say "installing $2 (for $3)"
    # shellcheck disable=SC2086  # several packages
    if { apt-get install -y -q $2 || { apt-get update -q && apt-get install -y -q $2; }; } \
      </dev/null >/dev/null 2>&1 && command -v "$1" >/dev/null; then
      return
    fi
  fi
  say "$script: '$1' is missing ($3); on Debian: apt-get install $2"
  return 1
}

# Checks for the tools that inject faults in network namespaces.
need_torture() {
  need ip iproute2 'network namespaces' && need tc iproute2 'narrow links' &&
    need iptables iptables 'cut and lossy links' && need faketime faketime 'wrong clocks' &&
    need setpriv util-linux 'processes that end with their parent' &&
    need unshare util-linux 'namespaces that end with their process' &&
    need xfs_io xfsprogs 'disks that lose their power' && need mkfs.ext4 e2fsprogs 'such disks'
}

need_rust() {
  if ! command -v cargo >/dev/null; then
    [[ -x ${CARGO_HOME:-${HOME-}/.cargo}/bin/cargo ]] || die \
      "cargo is missing (builds chatty); get Rust 1.95 or newer: curl -sSf https://sh.rustup.rs | sh -s -- -y"
    PATH=${CARGO_HOME:-$HOME/.cargo}/bin:$PATH
  fi
  need cc 'gcc libc6-dev' 'links chatty' || exit 1
}

# Uses the existing programs even if they are outdated, so that recovery commands don't wait for the compiler. Builds
# only if one is missing.
use_programs() {
  if [[ ! -x $programs/chatty || ! -x $programs/chatty-server ]]; then
    build_programs
  elif ! are_programs_new; then
    say "$script: the sources are newer than the programs used here; scripts/cluster up builds them"
  fi
}

are_programs_new() {
  local stamp=$programs/.chatty-built
  [[ -x $programs/chatty && -x $programs/chatty-server ]] &&
    [[ $built == "$programs" || -e $stamp && -z $(find -H "$root/Cargo.toml" "$root/Cargo.lock" "$root/crates" \
      "$root/web/built" -newer "$stamp" -print -quit) ]]
}

# The features that the tests add to the programs' crates.
test_features=chatty-view/ts,chatty-media/kit

# Runs a Cargo command on the whole workspace in the `release` profile. These commands share one build, because they
# all select the same features.
workspace_cargo() { # [nextest] COMMAND [ARGUMENT…]
  local words=1
  [[ $1 != nextest ]] || words=2
  (cd "$root" && RUSTC_WORKSPACE_WRAPPER=$root/scripts/lib/rustc \
    cargo "${@:1:words}" --release --locked --workspace --features "$test_features" "${@:words+1}")
}

# Builds targets in the chosen profile. Only `release` adds the features that the tests need.
build_targets() { # PACKAGES ARGUMENT…
  if [[ $profile == release ]]; then
    workspace_cargo build "${@:2}"
  else
    local packages
    read -ra packages <<<"$1"
    (cd "$root" && cargo build --profile "$profile" --locked "${packages[@]/#/--package=}" "${@:2}")
  fi
}

# Builds both programs if they are missing or outdated, and exports CHATTY_BUILT for child scripts and tests. Prints
# only to standard error, and only when it builds.
build_programs() {
  local stamp=$programs/.chatty-built
  export CHATTY_BUILT=$programs
  ! are_programs_new || return 0
  need_rust
  [[ -x $programs/chatty-server ]] || say "building chatty; the first time takes a few minutes"
  mkdir -p "$programs"
  # Take the timestamp before building, so that files edited during the build count as newer.
  touch "$stamp.$$"
  if ! build_targets 'chatty-server chatty-client' --bin chatty-server --bin chatty 1>&2; then
    rm -f "$stamp.$$"
    die "the build failed: the lines above say why"
  fi
  mv "$stamp.$$" "$stamp"
}

# Builds chatty and a test tool, then replaces this process with the tool.
run_beside_chatty() { # PROGRAM [ARGUMENT…]
  build_programs
  need_rust
  build_targets chatty-tools --quiet --bin "$1" 1>&2 || die "the build failed: the lines above say why"
  exec "$programs/$1" "${@:2}"
}
