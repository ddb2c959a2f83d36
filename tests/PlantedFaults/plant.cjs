// Reads the faults, and makes a copy of the checkout that has them all.
const { execFileSync } = require('child_process');
const fs = require('fs');
const path = require('path');

const ROOT = path.resolve(__dirname, '../..');
const FAULTS = path.join(__dirname, 'faults');

function readTest(fileName, value) {
  const [, project, test] = value.match(/^(\w+) (\w+\.\w+(?:\(.+\))?)$/) ?? [];
  if (!test) throw new Error(`${fileName} has "test: ${value}". Write "test: Project Class.Method".`);
  return { project, test };
}

function readFault(fileName) {
  const fault = { name: path.basename(fileName, '.txt'), edits: [] };
  let file;
  for (const line of fs.readFileSync(path.join(FAULTS, fileName), 'utf8').split(/\r?\n/).filter((text) => /^[^#]/.test(text))) {
    const [, key, value] = line.match(/^(test|file|find|prepend|replace|append): (.+)$/) ?? [];
    if (!key) throw new Error(`${fileName} has an invalid line: ${line}`);
    if (key === 'test') Object.assign(fault, readTest(fileName, value));
    else if (key === 'file') file = value;
    else if (key === 'find') fault.edits.push({ file, find: value, prepend: [], replace: [], append: [] });
    else fault.edits.at(-1)[key].push(value);
  }
  return fault;
}

const faults = fs.readdirSync(FAULTS).sort().map(readFault);

function plantedSources() {
  const sources = new Map([['src/Core/Planted.cs', fs.readFileSync(path.join(__dirname, 'Planted.cs'), 'utf8')]]);
  for (const { name, edits } of faults) {
    for (const { file, find, prepend, replace, append } of edits) {
      const parts = (sources.get(file) ?? fs.readFileSync(path.join(ROOT, file), 'utf8')).split(find);
      if (parts.length !== 2) throw new Error(`${name}: ${file} has this ${parts.length - 1} times: ${find}`);

      // On one line, so that stack traces have the checkout's line numbers.
      sources.set(file, parts.join([...prepend, ...(replace.length > 0 ? replace : [find]), ...append].join(' ')));
    }
  }
  return sources;
}

// Writes only the files that differ, so that a copy which is kept builds incrementally.
function plant(copy) {
  const list = path.join(copy, 'copied-files.json');
  fs.mkdirSync(copy, { recursive: true });
  if (!fs.existsSync(list) && fs.readdirSync(copy).length > 0) throw new Error(`${copy} is neither empty nor an earlier copy.`);

  const sources = plantedSources();
  const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: ROOT, encoding: 'utf8' })
    .split('\0').filter((file) => file && fs.existsSync(path.join(ROOT, file)));
  const earlier = fs.existsSync(list) ? JSON.parse(fs.readFileSync(list, 'utf8')) : [];
  earlier.filter((file) => !files.includes(file)).forEach((file) => fs.rmSync(path.join(copy, file), { force: true }));
  fs.writeFileSync(list, JSON.stringify(files));

  for (const file of new Set([...files, ...sources.keys()])) {
    const [from, to] = [path.join(ROOT, file), path.join(copy, file)];
    const content = sources.has(file) ? Buffer.from(sources.get(file)) : fs.readFileSync(from);
    if (!fs.existsSync(to) || !content.equals(fs.readFileSync(to))) {
      fs.mkdirSync(path.dirname(to), { recursive: true });
      fs.writeFileSync(to, content, sources.has(file) ? {} : { mode: fs.statSync(from).mode });
    }
  }

  const precompiled = 'obj/precompiled';
  if (fs.existsSync(path.join(ROOT, precompiled))) {
    fs.cpSync(path.join(ROOT, precompiled), path.join(copy, precompiled), { recursive: true, force: false });
  }
}

module.exports = { faults, plant };
