name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    strategy:
      fail-fast: false
      matrix:
        parts: [lint quick, lives cluster, clients, upgrades tool, sweeps]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # .ci/columns compares with a release
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: .ci/run ${{ matrix.parts }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: gate-${{ matrix.parts }}
          path: TestResults/**/*.trx
          retention-days: 14

  # The README's two commands as it prints them, in each system's own shell. Neither job has run yet.
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: dotnet run --project src/DevHost -- demo
      - run: dotnet test
        if: ${{ !cancelled() }}

  # The quick start's installation, and the installed tool's clusters. Neither job has run yet.
  installed-tool:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash # Git Bash on Windows
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: ./install.sh
      - run: PATH="$HOME/.dotnet/tools:$PATH" node .ci/local-cluster.cjs

  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        part: [logic, cluster, processes, samples, format, faults, chaos, wine, audit]
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26

      - name: Install Kubernetes' control plane
        id: kubernetes
        if: matrix.part == 'logic'
        uses: mamba-org/setup-micromamba@v3
        with:
          environment-name: kubernetes
          create-args: --channel conda-forge kubernetes-server=1.34 kubernetes-client=1.34 etcd
          init-shell: none

      - name: Install the tests' tools
        if: matrix.part == 'logic' || matrix.part == 'processes'
        env:
          KUBERNETES: ${{ steps.kubernetes.outputs.environment-path }}/bin
        run: |
          .ci/tools >>"$GITHUB_ENV"
          echo "BATON_KUBERNETES=$KUBERNETES" >>"$GITHUB_ENV"

      - name: Install micromamba
        if: matrix.part == 'wine'
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none

      - name: Install Wine
        if: matrix.part == 'wine'
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends wine wine64

      - run: .ci/nightly ${{ matrix.part }}

      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: nightly-${{ matrix.part }}
          path: |
            TestResults/**/*.trx
            TestResults/**/*.log
          retention-days: 14

  # The control plane under Microsoft's host. This job has not run yet.
  core-tools:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm install --global azure-functions-core-tools@4

      # The pinned extension cannot connect to a local broker: Azure/azure-functions-dotnet-worker#3175.
      - name: Publish the function app with the Service Bus extension that azd deploys
        env:
          AZURE_ENV_NAME: ci
        run: dotnet publish src/Functions -c Release --output "$RUNNER_TEMP/app"

      - name: Start it, and send the probe of baton doctor
        env:
          BATON_TESTS: all
          BATON_PUBLISHED_APP: ${{ runner.temp }}/app
        run: |
          dotnet test tests/Functions.Tests --filter CoreToolsTests --logger trx --results-directory TestResults
          grep -rq 'outcome="Passed"' TestResults

  # What azd builds, with the tools that it uses. Nothing is deployed.
  packages:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x

      - name: Publish the function app with the host's extensions
        env:
          AZURE_ENV_NAME: ci
        run: |
          dotnet publish src/Functions -c Release --output "$RUNNER_TEMP/app"
          cd "$RUNNER_TEMP/app"
          ls host.json worker.config.json functions.metadata .azurefunctions/Microsoft.Azure.WebJobs.Extensions.{ServiceBus,DurableTask}.dll
          grep Microsoft.Azure.WebJobs.Extensions.ServiceBus extensions.json
          grep Microsoft.Azure.WebJobs.Extensions.DurableTask extensions.json

      # A program that runs in its base image names its missing settings, and exits with 2.
      - name: Build and start both images
        if: ${{ !cancelled() }}
        run: |
          for program in Node Gateway; do
            docker build --file "src/$program/Dockerfile" --tag "baton-${program,}" .
            code=0
            timeout 60 docker run --rm --network none "baton-${program,}" || code=$?
            [ "$code" = 2 ]
          done

      # The tests use a newer Bicep. This is the version of the oldest azd that azure.yaml allows.
      - name: Compile the templates with azd's Bicep
        if: ${{ !cancelled() }}
        env:
          AZURE_BICEP_USE_BINARY_FROM_PATH: 'false'
        run: |
          az bicep install --version v0.47.16
          for template in main gateway witness/main pair-name/main; do
            az bicep build --file "infra/$template.bicep" --stdout >/dev/null
          done
