// Builds and runs one test project of the copy.
const { execFileSync, spawn } = require('child_process');
const fs = require('fs');

const TIMEOUT_MINUTES = 40;
const FAILURE = /^ {2}Failed (.+?)(?: \[[^\]\n]*\])?\n {2}Error Message:\n\s*([^]*?)\n(?: {2}(?:Stack Trace:|Passed|Failed)|Test Run)/m;

// The tests' own runner reports these as failures, but no assertion has failed.
const CRASH = /The test (blocked its thread|ended its process)/;

function build(copy, project) {
  execFileSync('dotnet', ['build', `tests/${project}`, '--verbosity', 'quiet', '--nologo'], { cwd: copy, stdio: 'inherit' });
}

// Stops at the first failure. Resolves to { test, message } for that, to { error } without a verdict, and to null if all pass.
function firstFailure({ copy, project, filter, env, log }) {
  const args = [
    'test', `tests/${project}/bin/Debug/net10.0/Baton.${project}.dll`, '--settings', 'tests/TestLibrary/Settings/.runsettings',
    '--filter', filter, '--logger', 'console;verbosity=normal',
  ];

  // In a process group of its own, so that the test host and its children end with it.
  const child = spawn('dotnet', args, { cwd: copy, env: { ...process.env, DOTNET_CLI_UI_LANGUAGE: 'en', ...env }, detached: true });
  let output = '';
  let result;
  const kill = () => child.exitCode === null && child.signalCode === null && process.kill(-child.pid, 'SIGKILL');
  const stop = (verdict) => { result ??= verdict; kill(); };
  const timer = setTimeout(() => stop({ error: `${project} timed out after ${TIMEOUT_MINUTES} minutes` }), TIMEOUT_MINUTES * 60_000);
  process.once('exit', kill);

  child.stderr.on('data', (text) => fs.appendFileSync(log, text));
  child.stdout.on('data', (text) => {
    fs.appendFileSync(log, text);
    const [, test, message] = (output += text).match(FAILURE) ?? [];
    if (test) stop(CRASH.test(message) ? { error: `${test} crashed or hung` } : { test, message });
  });
  return new Promise((resolve) => child.on('close', (code) => {
    clearTimeout(timer);
    process.off('exit', kill);
    if (result) resolve(result);
    else if (code !== 0) resolve({ error: `${project} ended with ${code ?? child.signalCode}` });
    else resolve(/^ {2}Passed /m.test(output) ? null : { error: `no test matches ${filter}` });
  }));
}

module.exports = { build, firstFailure };
