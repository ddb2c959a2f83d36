// Runs each planted fault against the test that it names. Exits with 1 unless all are found. README.md has the options.
const fs = require('fs');
const os = require('os');
const path = require('path');
const { parseArgs } = require('util');
const { build, filterFor, runTests } = require('./dotnet.cjs');
const { faults, plant } = require('./plant.cjs');

// The quickest first.
const SEARCH_ORDER = ['Kafka', 'Core', 'Gateway', 'Storage', 'Node', 'Functions', 'Cli', 'Cluster', 'DevHost'];

// These tests read the source, and so fail in the copy: it has the faults already, and the switch lies outside every layer.
const SEARCH_FILTER = 'FullyQualifiedName!~.PlantedFaultTests.&FullyQualifiedName!~.Layers.&Tier!=Lint';

const { values: options, positionals: names } = parseArgs({
  options: { copy: { type: 'string' }, search: { type: 'boolean' } },
  allowPositionals: true,
});
const copy = path.resolve(options.copy ?? fs.mkdtempSync(path.join(os.tmpdir(), 'baton-planted-')));
const logs = path.join(copy, 'logs');
const built = new Set();

const secondsSince = (began) => ((Date.now() - began) / 1000).toFixed(0);

function buildOnce(projects) {
  const missing = projects.filter((project) => !built.has(project));
  if (missing.length === 0) return;
  console.log(`Building the tests of ${missing.join(', ')} in ${copy}`);
  build(copy, missing);
  missing.forEach((project) => built.add(project));
}

// Runs tests with the fault of this name, or with none. Planted.cs has the other side of the two files.
async function run(project, filter, name = '') {
  const reached = path.join(copy, 'fault.reached');
  fs.writeFileSync(path.join(copy, 'fault.name'), name);
  fs.rmSync(reached, { force: true });

  const log = path.join(logs, `${name || 'baseline'}.log`);
  const { results, error } = await runTests({ copy, project, filter, stopsAtFailure: name !== '', log });
  return { results, error, failure: results.find(({ outcome }) => outcome === 'Failed'), isReached: fs.existsSync(reached) };
}

// The baseline is a run without a fault that includes the fault's test.
async function check({ name, project, test }, baseline) {
  const cases = baseline.results.filter((result) => result.test.startsWith(test));
  if (cases.length === 0) return { result: 'error', detail: baseline.error ?? `the gate has no test ${test} in ${project}` };
  const unfit = cases.find(({ outcome }) => outcome !== 'Passed');
  if (unfit) return { result: 'error', detail: `${unfit.outcome} without a fault: ${unfit.test}` };

  const { error, failure, isReached } = await run(project, filterFor([test]), name);
  if (error) return { result: 'error', detail: error };
  if (!failure) return { result: isReached ? 'missed' : 'never reached', detail: test };
  if (!isReached) return { result: 'error', detail: `Failed before it reached the fault: ${failure.test}` };
  return { result: 'found', detail: `${test.split('.')[0]}: ${failure.message.slice(0, 100)}` };
}

async function search({ name }) {
  let wasReached = false;
  for (const project of SEARCH_ORDER) {
    buildOnce([project]);
    console.log(`Searching ${project} for a test that finds ${name}`);

    const { error, failure, isReached } = await run(project, SEARCH_FILTER, name);
    if (error) return { result: 'error', detail: error };
    if (failure) {
      // Only a case with plain arguments is sure to be selected by its name.
      const test = /\([\w:, -]+\)$/.test(failure.test) ? failure.test : failure.test.split('(')[0];
      const row = await check({ name, project, test }, await run(project, filterFor([test])));
      return row.result === 'found' ? { ...row, detail: `put this line in faults/${name}.txt:\ntest: ${project} ${test}` } : row;
    }
    wasReached ||= isReached;
  }
  return { result: wasReached ? 'missed' : 'never reached', detail: 'every test of the gate passes' };
}

async function runBaselines(named) {
  const projects = [...new Set(named.map((fault) => fault.project))];
  buildOnce(projects);

  const baselines = new Map();
  for (const project of projects) {
    const tests = [...new Set(named.filter((fault) => fault.project === project).map((fault) => fault.test))];
    console.log(`Running ${tests.length} of ${project}'s tests without a fault`);
    baselines.set(project, await run(project, filterFor(tests)));
  }
  return baselines;
}

async function main() {
  const runBegan = Date.now();
  const unknown = names.filter((name) => !faults.some((fault) => fault.name === name));
  if (unknown.length > 0) throw new Error(`Unknown fault: ${unknown.join(', ')}. Give the name of a file in faults/, without .txt.`);
  plant(copy);
  fs.rmSync(logs, { recursive: true, force: true });
  fs.mkdirSync(logs);

  const chosen = faults.filter((fault) => names.length === 0 || names.includes(fault.name));
  const named = chosen.filter((fault) => fault.test && !options.search);
  const baselines = await runBaselines(named);
  const width = Math.max(...chosen.map((fault) => fault.name.length));
  const counts = { found: 0, missed: 0, 'never reached': 0, error: 0 };
  for (const fault of chosen) {
    const began = Date.now();
    const { result, detail } = named.includes(fault) ? await check(fault, baselines.get(fault.project)) : await search(fault);
    console.log(`${fault.name.padEnd(width)}  ${result.padEnd(13)} ${secondsSince(began).padStart(4)} s  ${detail}`);
    counts[result]++;
  }

  const totals = Object.entries(counts).map(([result, count]) => `${result}: ${count}`).join(', ');
  console.log(`Faults: ${chosen.length}, ${totals}. The run took ${secondsSince(runBegan)} s. Its logs are in ${logs}.`);
  process.exitCode = counts.found === chosen.length ? 0 : 1;
}

// A signal's default action would skip the exit handler that ends the running tests.
['SIGINT', 'SIGTERM'].forEach((signal) => process.on(signal, () => process.exit(1)));
main().catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
