// The file of a LokiJS database. LokiJS writes and reads it as one string, which cannot exceed 512 MiB. This is the same JSON with a line
// for each row, so a plain Azurite still reads it:
//
//   {"filename":"…","collections":[{"name":"first","data":[
//   {a row}
//   ,{the next row}
//   ],…},{"name":"second","data":[
//   ],…}],…}
'use strict';

const { randomUUID } = require('crypto');
const fs = require('fs');

const writeChars = 1024 * 1024;

exports.wholeLines = function* (bytes) {
  for (let start = 0, end; (end = bytes.indexOf('\n', start)) >= 0; start = end + 1) {
    yield bytes.toString('utf8', start, end);
  }
};

// Calls written(collection, row, length) for each row, and returns the length of the whole.
exports.write = (file, database, written) => {
  const descriptor = fs.openSync(file, 'w');
  try {
    let [pending, length] = ['', 0];
    for (const piece of piecesOf(database, written)) {
      pending += piece;
      length += piece.length;
      if (pending.length >= writeChars) {
        fs.writeFileSync(descriptor, pending);
        pending = '';
      }
    }

    fs.writeFileSync(descriptor, pending);
    fs.fsyncSync(descriptor); // else a power loss could leave an empty database
    return length;
  } finally {
    fs.closeSync(descriptor);
  }
};

// Returns null if there is no database yet.
exports.read = file => {
  const bytes = fs.existsSync(file) ? fs.readFileSync(file) : Buffer.alloc(0);
  if (bytes[bytes.indexOf('\n') - 1] !== '['.charCodeAt(0)) {
    return bytes.length === 0 ? null : JSON.parse(bytes); // of a plain Azurite
  }

  const [outline, rows] = [[], []];
  for (const line of exports.wholeLines(bytes)) {
    if (outline.length === 0 || line.startsWith(']')) {
      outline.push(line);
      rows.push([]);
    } else {
      rows.at(-1).push(JSON.parse(line.startsWith(',') ? line.slice(1) : line));
    }
  }

  outline.push(bytes.toString('utf8', bytes.lastIndexOf('\n') + 1));
  const database = JSON.parse(outline.join(''));
  rows.forEach((data, index) => (database.collections[index].data = data));
  return database;
};

function* piecesOf(database, written) {
  const { collections } = database;
  const [marker, rowLists] = [randomUUID(), new Set(collections.map(collection => collection.data))];
  const outline = JSON.stringify(database, (key, value) => (rowLists.has(value) ? [marker] : database.serializeReplacer(key, value)));
  const parts = outline.split(`"${marker}"`);
  for (const [index, collection] of collections.entries()) {
    yield `${parts[index]}\n`;
    for (const [position, row] of collection.data.entries()) {
      const text = JSON.stringify(row);
      written(collection, row, text.length);
      yield `${position > 0 ? ',' : ''}${text}\n`;
    }
  }

  yield parts.at(-1);
}
