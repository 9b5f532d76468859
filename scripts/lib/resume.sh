# Lets scripts/release-check run in pieces. Each part that passes is recorded with a hash of its inputs, and is skipped
# while that stays the same. Source this file after parts.sh and sources.sh.
# shellcheck shell=bash disable=SC2154  # the sourcing script sets the variables

records=$target/release-check

# Tests run the commands in the manual, so its code blocks are inputs. Its prose and pictures are not, and neither is
# the copy of the user guide in the web app. Only one part reads bugs.txt.
hash_without_prose() { # PATH…
  source_files "$@" | without '\.md$|^docs/pictures/|^web/built(\.sha256|/help\.html|/guide-)' |
    without '^simulations/bugs\.txt$' | hash_files
  # shellcheck disable=SC2016  # an awk program
  source_files "$@" | { grep -z '\.md$' || true; } |
    xargs -0r awk 'FNR == 1 { inside = 0 } /^ *```/ { inside = !inside } inside { print FILENAME, $0 }'
}

inputs_hash() { # PART
  local paths=(Cargo.toml Cargo.lock .cargo scripts crates simulations)
  case $1 in
    seeds | model | bugs) ;;
    licences) paths+=(deny.toml) ;;
    publishing) paths+=(.github Dockerfile compose.yaml deploy tests/packages.sh tests/publishing web) ;;
    *) paths+=(.config .dockerignore Dockerfile README.md compose.yaml deploy docs tests tools web) ;;
  esac
  {
    hash_without_prose "${paths[@]}"
    [[ $1 != bugs ]] || source_files simulations/bugs.txt | hash_files
    rustc --version --verbose
    echo "$profile ${RUSTFLAGS-} ${CHATTY_PAGE-}"
    [[ -z $built ]] || cksum "$built"/{chatty,chatty-server}
  } | digest
}

has_passed() { [[ -f $records/$1 && $(<"$records/$1") == "$(inputs_hash "$1")" ]]; } # PART

# The inputs are hashed before the first part runs, because later parts reuse the programs that it builds.
declare -A inputs

# Removes the parts that have passed from those to run, unless the argument is set.
skip_passed_parts() { # AGAIN
  local part pending=()
  for part in "${wanted[@]}"; do
    if [[ -z $1 ]] && has_passed "$part"; then
      echo "$part: skipped, because it has passed with the same inputs"
    else
      pending+=("$part")
      inputs[$part]=$(inputs_hash "$part")
    fi
  done
  wanted=("${pending[@]}")
}

run_and_record() { # PART
  local left_out_before=${#left_out[@]}
  rm -f "$records/$1"
  "$1" || return
  if ((${#left_out[@]} > left_out_before)); then
    say "$1 is not recorded as passed, because some of it did not run"
  elif [[ $(inputs_hash "$1") != "${inputs[$1]}" ]]; then
    say "$1 is not recorded as passed, because its inputs have changed during this run"
  else
    mkdir -p "$records" && echo "${inputs[$1]}" >"$records/$1"
  fi
}

# Fails if any part remains.
print_remaining() {
  local part remaining=()
  for part in "${all[@]}"; do has_passed "$part" || remaining+=("$part"); done
  if ((${#remaining[@]} > 0)); then
    echo "${#remaining[@]} of ${#all[@]} parts remain: ${remaining[*]}"
    return 1
  fi
  echo "All ${#all[@]} parts have passed."
}
