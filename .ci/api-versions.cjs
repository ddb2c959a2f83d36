// Fails on a version of an Azure API in the templates or the hooks that is a preview, or that nobody has reviewed for a year.
// usage: node .ci/api-versions.cjs [TODAY [REPOSITORY]]
const fs = require('fs');
const path = require('path');

const REVIEWS = '.ci/api-versions.json';
const DAY_MS = 86_400_000;
const RESOURCE = /'(?:(\w+\.[\w.]+)\/)?[\w/]+@(\d{4}-[\w-]+)'/g;
const REQUEST = /api-version=(\d[\w.-]*)/g;

const [today = new Date().toISOString(), root = path.join(__dirname, '..')] = process.argv.slice(2);
const read = (file) => fs.readFileSync(path.join(root, file), 'utf8');

// A resource is named by its provider, and a request by its file.
function versionsIn(file) {
  const text = read(file);
  return [
    ...[...text.matchAll(RESOURCE)].map(([, provider, version]) => `${provider ?? path.basename(file)}@${version}`),
    ...[...text.matchAll(REQUEST)].map(([, version]) => `${path.basename(file)}@${version}`),
  ];
}

const files = ['infra', 'src/Deployment']
  .flatMap((folder) => fs.readdirSync(path.join(root, folder), { recursive: true }).map((file) => path.join(folder, file)))
  .filter((file) => /\.(bicep|cs)$/.test(file));
const used = new Set(files.flatMap(versionsIn));
const reviews = JSON.parse(read(REVIEWS));

function problemOf(api) {
  if (!used.has(api)) return `is no longer used. Remove it from ${REVIEWS}.`;
  if (/@.*[a-z]/i.test(api)) return 'is a preview, which Azure may withdraw at any time. Use a stable version.';

  // A reviewer's time zone may be a day ahead.
  const ageDays = (Date.parse(today) - Date.parse(reviews[api])) / DAY_MS;
  if (ageDays >= -1 && ageDays <= 365) return null;
  return `has no review from the last year. Check that Azure is not retiring it, and enter today's date in ${REVIEWS}.`;
}

const failed = [...new Set([...used, ...Object.keys(reviews)])].sort().filter(problemOf);
failed.forEach((api) => console.log(`${api} ${problemOf(api)}`));
console.log(`${used.size} API versions, ${failed.length} problems`);
process.exitCode = failed.length > 0 ? 1 : 0;
