# Checks that no test has been taken out of CI. The input is a list of listings from `cargo nextest list`: all tests,
# those of the command in the guarantees, and those of each part of scripts/check. $page is the text of the guarantees.

def tests:
  ."rust-suites"[] | ."binary-id" as $program | .testcases // {} | to_entries[] | {
    id: "\($program) \(.key)",
    name: (.key | split("::") | last),
    is_long: (.key | test("(^|::)long::")),
    is_timed: ($program == "chatty-tests::timing" or (.key | contains("long::timing::"))),
    is_ignored: .value.ignored,
    is_selected: (.value."filter-match".status == "matches")
  };

def selected: INDEX(.[] | tests | select(.is_selected); .id);

[.[0] | tests] as $all
| (.[1:2] | selected) as $documented
| (.[2:] | selected) as $in_ci
| ([$page | scan("`([a-z0-9]+(?:_[a-z0-9]+)+)`")[0]] | unique) as $cited
| [
    (select($cited == []) | "the guarantees cite no test"),
    ($cited - [$all[].name] | .[] | "\(.): the guarantees cite it, but there is no such test"),
    ($all[] | (.name | IN($cited[])) as $is_cited
      | ($in_ci[.id] == null and (.is_timed | not)) as $is_left_out
      | if $is_cited and $is_left_out then "\(.id): the guarantees cite it, but CI does not run it"
        elif $is_cited and $documented[.id] == null then "\(.id): the command in the guarantees does not find it"
        elif .is_long and (.is_ignored | not) then "\(.id): a test in a module `long` needs #[ignore = \"long\"]"
        elif $is_left_out and (.is_long | not) then "\(.id): CI does not run it, but it is not in a module `long`"
        else empty
        end)
  ]
| if . != [] then join("\n") + "\n" | halt_error(1)
  else "CI selects \($in_ci | length) of \($all | length) tests, and the rest are long or timed. The guarantees cite \($cited | length)."
  end
