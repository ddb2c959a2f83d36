// Reads the TRX files in a folder. Prints where the time went, the skipped and the failed tests, and "N passed, N failed, N skipped".
// Further arguments name failed steps. Unless a test failed, each counts as one.
const fs = require('fs');
const path = require('path');

const SLOWEST = 20;
const [folder, ...failedSteps] = process.argv.slice(2);

const reports = fs.readdirSync(folder, { recursive: true })
  .filter((file) => file.endsWith('.trx'))
  .map((file) => fs.readFileSync(path.join(folder, file), 'utf8'));

const results = reports.flatMap((report) =>
  report.split('<UnitTestResult').slice(1).map((element) => {
    const attribute = (name) => element.slice(0, element.indexOf('>')).match(` ${name}="([^"]*)"`)?.[1];
    const seconds = (attribute('duration') ?? '0').split(':').reduce((sum, part) => 60 * sum + Number(part), 0);
    const message = element.match(/<ErrorInfo>\s*<Message>([^<]{0,500})/)?.[1].replace(/\s+/g, ' ') ?? '';
    return { name: attribute('testName'), method: attribute('testName').split('(')[0], outcome: attribute('outcome'), seconds, message };
  }));

function printTimes(title, keyOf) {
  const times = new Map();
  results.forEach((result) => times.set(keyOf(result.method), (times.get(keyOf(result.method)) ?? 0) + result.seconds));
  console.log(title);
  for (const [key, seconds] of [...times].sort((a, b) => b[1] - a[1]).slice(0, SLOWEST)) {
    console.log(`${seconds.toFixed(0).padStart(6)} s  ${key}`);
  }
}

printTimes('Sum of test times by project, without fixtures:', (method) => method.split('.')[1]);
printTimes('The slowest classes:', (method) => method.slice(0, method.lastIndexOf('.')));

const ran = results.filter((result) => result.outcome !== 'NotExecuted');
const failed = ran.filter((result) => result.outcome !== 'Passed').map((result) => `${result.name}: ${result.message}`);
const skipped = results.filter((result) => result.outcome === 'NotExecuted');

skipped.forEach((result) => console.log(`  Skipped ${result.name}: ${result.message}`));
[...failed, ...failedSteps].forEach((name) => console.log(`  Failed ${name}`));
console.log(`${ran.length - failed.length} passed, ${failed.length || failedSteps.length} failed, ${skipped.length} skipped`);
process.exitCode = failed.length + failedSteps.length > 0 || ran.length === 0 ? 1 : 0;
