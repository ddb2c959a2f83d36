// Says which test finds each planted fault. Exits with 1 unless the life test finds them all. README.md has the options.
const fs = require('fs');
const os = require('os');
const path = require('path');
const { parseArgs } = require('util');
const { build, firstFailure } = require('./dotnet.cjs');
const { faults, plant } = require('./plant.cjs');

const LIFE_TESTS = '.Life.LifeTests.';
const ORDINARY_PROJECTS = ['Core.Tests', 'Storage.Tests', 'Node.Tests', 'Gateway.Tests', 'Cluster.Tests'];

// The message of a ViolationException, after the exception types that xunit puts before it.
const BROKEN_PROMISE = /^(?:\S+ : )*([A-Z][A-Za-z]+): /;

const flag = { type: 'boolean' };
const { values: options, positionals: names } = parseArgs({
  options: { copy: { type: 'string' }, 'no-build': flag, 'no-baseline': flag, 'lives-only': flag, 'first-only': flag },
  allowPositionals: true,
});
const copy = path.resolve(options.copy ?? fs.mkdtempSync(path.join(os.tmpdir(), 'baton-planted-')));
const logs = path.join(copy, 'logs');
const built = new Set();

const logOf = (name) => path.join(logs, `${name}.log`);
const reachedMarkOf = (name) => path.join(logs, `${name}.reached`);
const isReached = (name) => fs.existsSync(reachedMarkOf(name));
const escaped = (text) => text.replace(/[\\()&|=!~]/g, '\\$&');
const shortName = (test) => test.replace(/^(\w+\.)+(?=\w+\.)/, '');

function runTests(name, project, filter, tiers = '') {
  if (!options['no-build'] && !built.has(project)) build(copy, project);
  built.add(project);

  // The gate's seeds, also at night: a fault that only some dates find would fail the job at random.
  const env = { PLANTED_FAULT: name, PLANTED_REACHED: reachedMarkOf(name), BATON_TESTS: tiers, BATON_SEED: '', BATON_SHRINK: '0' };
  return firstFailure({ copy, project, filter, env, log: logOf(name) });
}

function runLives(name, ...conditions) {
  return runTests(name, 'Cluster.Tests', [`FullyQualifiedName~${LIFE_TESTS}`, 'Tier!=Nightly', ...conditions].join('&'), 'all');
}

async function tryLives({ name, first }) {
  if (!first) return runLives(name);
  const failure = await runLives(name, `DisplayName~${escaped(first)}`);
  return failure || options['first-only'] ? failure : runLives(name, `DisplayName!~${escaped(first)}`);
}

async function tryOrdinaryTests(name) {
  for (const project of ORDINARY_PROJECTS) {
    const failure = await runTests(name, project, `FullyQualifiedName!~${LIFE_TESTS}&FullyQualifiedName!~.PlantedFaultTests.`);
    if (failure?.error) return failure.error;
    if (failure) {
      const failsAnyway = !isReached(name) || await runTests('baseline', project, `FullyQualifiedName=${failure.test.split('(')[0]}`);
      return `${shortName(failure.test)} ${failsAnyway ? 'fails without it too' : 'finds it'}`;
    }
  }
  return 'no ordinary test finds it';
}

async function tryFault(fault) {
  [logOf(fault.name), reachedMarkOf(fault.name)].forEach((file) => fs.rmSync(file, { force: true }));
  const failure = await tryLives(fault);
  if (!failure) {
    const result = isReached(fault.name) ? 'missed' : 'never reached';
    return [result, options['lives-only'] || options['first-only'] ? '' : await tryOrdinaryTests(fault.name)];
  }

  if (failure.error) return ['error', failure.error];
  const [test, promise] = [shortName(failure.test), failure.message.match(BROKEN_PROMISE)?.[1]];
  if (!isReached(fault.name)) return ['error', `${test} failed before it reached the fault`];
  return promise ? ['found', `${test}: ${promise}`] : ['error', `${test} failed without a broken promise`];
}

async function main() {
  const unknown = names.filter((name) => !faults.some((fault) => fault.name === name));
  if (unknown.length > 0) throw new Error(`Unknown fault: ${unknown.join(', ')}`);
  if (!options['no-build']) plant(copy);
  fs.mkdirSync(logs, { recursive: true });
  fs.rmSync(logOf('baseline'), { force: true });

  const failure = options['no-baseline'] ? null : await runLives('baseline');
  if (failure) throw new Error(`The lives fail without a fault: ${failure.error ?? `${failure.test}\n${failure.message}`}`);

  const chosen = faults.filter((fault) => names.length === 0 || names.includes(fault.name));
  const width = Math.max(...chosen.map((fault) => fault.name.length));
  let found = 0;
  for (const fault of chosen) {
    const began = Date.now();
    const [result, detail] = await tryFault(fault);
    const seconds = ((Date.now() - began) / 1000).toFixed(0);
    console.log(`${fault.name.padEnd(width)}  ${result.padEnd(13)} ${seconds.padStart(4)} s  ${detail}`);
    if (result === 'found') found++;
  }

  console.log(`The life test found ${found} of ${chosen.length} faults. The logs are in ${logs}.`);
  process.exitCode = found === chosen.length ? 0 : 1;
}

// A signal's default action would skip the exit handler that ends the running tests.
['SIGINT', 'SIGTERM'].forEach((signal) => process.on(signal, () => process.exit(1)));
main().catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
