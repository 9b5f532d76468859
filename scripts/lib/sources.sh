# Hashes of source files, which tell whether a build or a check is still current. They need no git. Source this file
# after common.sh.
# shellcheck shell=bash disable=SC2154  # the sourcing script sets the variables

# Lists the source files below paths of the checkout, each followed by a null byte.
source_files() { # PATH…
  (cd "$root" && find -H "$@" \( -name node_modules -o -name target -o -name __pycache__ \) -prune -o -type f \
    ! -name '.*.sw?' ! -name '*~' ! -name .env ! -name '*.tsbuildinfo' ! -path 'web/machine/*.wasm' -print0) |
    LC_ALL=C sort -z
}

without() { grep -zvE "$1"; } # PATTERN

digest() { sha256sum | cut -d' ' -f1; }

# Hashes the names and contents of the listed files.
hash_files() { (cd "$root" && xargs -0r sha256sum) | digest; }

web_app_sources_hash() {
  source_files Cargo.toml Cargo.lock web crates/{web-app,protocol,view} docs/use/user-guide.md docs/pictures |
    without '^web/(built|machine/|src/dev/|(vitest|eslint)\.config)|/tests/|tests\.rs$|\.test\.tsx?$' |
    grep -zE '^(Cargo|web/|crates/|docs/use/|docs/pictures/guide-)' | hash_files
}

# The line that `scripts/web-app build` stores in web/built.sha256.
web_app_record() { echo "$1 $(source_files web/built | hash_files)"; } # SOURCES-HASH

is_committed_web_app_current() { grep -qsF "$(web_app_record "$(web_app_sources_hash)")" "$root/web/built.sha256"; }
