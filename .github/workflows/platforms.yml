# The README's `npm ci && npm test`, and smoke tests of the tarball, the wheels and the jars, on each operating system. Nothing is published.
# `.ci/run` is the full check, and needs Linux.
name: Platforms

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: Node ${{ matrix.node }} on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        node: [20, 22, 24, 26]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - name: Install and test
        run: npm ci && npm test
      - name: Install the packed package in a new project
        if: ${{ !cancelled() }}
        run: |
          mkdir ../smoke
          npm pack --pack-destination ../smoke
          cd ../smoke
          echo '{ "private": true }' > package.json
          npm install ./streamkeeper-*.tgz
          npx --no -- streamkeeper --version
      - name: Run the smoke program
        if: ${{ !cancelled() }}
        run: node dist/test/compat/platforms/main.js ../smoke

  bindings:
    name: Wheels and jars on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          # The packages contain this Node. The wheels' tag promises macOS 11, on which Node 24 does not run.
          node-version: 22
          cache: npm
      - uses: actions/setup-python@v6
        with:
          python-version: '3.13'
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
      - name: Install and build
        run: npm ci
      - name: Build the wheels, with and without Node
        run: |
          for plain in 0 1; do
            STREAMKEEPER_PLAIN_WHEEL=$plain python -m pip wheel --no-deps --wheel-dir dist/wheel ./bindings/python
          done
      - name: Install and test each wheel
        run: |
          python -m pip install --constraint test/compat/python-kit/requirements.txt pytest aiokafka confluent-kafka kazoo
          for wheel in dist/wheel/*.whl; do
            python -m pip install --no-index --force-reinstall "$wheel"
            python -m pytest bindings/python/tests/test_{command,fixtures,security,znodes}.py
          done
      - name: Build and test the jars, with and without Node
        if: ${{ !cancelled() }}
        run: |
          for profile in plain platform; do
            mvn -B -ntp -f bindings/java "-P$profile" -Dtest=SmokeTest package
          done
