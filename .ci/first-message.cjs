// Starts a throwaway cluster with the installed CLI, sends a message, reads it, and stops the cluster.
const assert = require('assert');
const { execFileSync, spawn } = require('child_process');
const fs = require('fs');
const path = require('path');
const readline = require('readline');

const MESSAGE = 'café 5€';
const local = spawn('baton', ['local', '--throwaway'], { stdio: ['pipe', 'pipe', 'inherit'] });
let cluster;

readline.createInterface(local.stdout).once('line', (line) => {
  cluster = JSON.parse(line);
  const env = { ...process.env, BATON_CONFIG: path.join(cluster.logs, 'config.json') };
  const baton = (...args) => execFileSync('baton', args, { env, encoding: 'utf8' });
  baton('connect', cluster.secretsFile, '--url', cluster.controlPlane, '--gateway', cluster.gateway);
  baton('topics', 'produce', 'greetings', MESSAGE);
  const read = baton('topics', 'tail', 'greetings');
  assert(read.includes(MESSAGE), read);
  local.stdin.end();
});

local.on('close', (exitCode) => {
  assert.strictEqual(exitCode, 0);
  assert(!fs.existsSync(cluster.logs), `${cluster.logs} was left behind`);
  console.log('Sent and read a message.');
});
