name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-latest
    container:
      image: swift:6.3
      # Tests wait for orphaned programs to disappear, so something must reap them.
      options: --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD"
      # A cache cannot be replaced, so each run saves its own, and starts from the newest.
      - uses: actions/cache@v4
        with:
          path: ~/.cache/swift-process-hub
          key: ci-${{ github.run_id }}
          restore-keys: ci-
      - run: .ci/run ${{ github.event_name == 'schedule' && 'nightly' || '' }}

  macos:
    # Nobody has built for this platform yet, so a failure does not fail the run.
    continue-on-error: true
    runs-on: macos-26
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: PHUB_FULL=1 swift test

  static-linux:
    # Nobody has built for this platform yet, so a failure does not fail the run.
    continue-on-error: true
    runs-on: ubuntu-latest
    # The SDK must be of the compiler's exact version.
    container: swift:6.2.0
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: >-
          swift sdk install
          https://download.swift.org/swift-6.2-release/static-sdk/swift-6.2-RELEASE/swift-6.2-RELEASE_static-linux-0.0.1.artifactbundle.tar.gz
          --checksum d2225840e592389ca517bbf71652f7003dbf45ac35d1e57d98b9250368769378
      - run: swift build --swift-sdk x86_64-swift-linux-musl --product phub
