# Runs the checks for every commit. See docs/internals/releasing.md.
name: check

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: rust:1.95-bookworm
      # The tests create network namespaces and loop devices, and leave orphans for the first process to collect.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests take earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
