// Azurite writes the bytes of blobs and messages to extent files before it responds. But it keeps what points to them, and all tables,
// in LokiJS databases that it saves every five seconds. This gives each a log (change-log.cjs), and commits before any response.
// Azurite runs a table transaction within one turn of the event loop, so no other response can commit half of one.
'use strict';

const http = require('http');
const path = require('path');
const Loki = require('lokijs');
const FSExtentStore = require('azurite/dist/src/common/persistence/FSExtentStore').default;
const ChangeLog = require('./change-log.cjs');
const snapshotFile = require('./snapshot-file.cjs');

const logs = new Map();

// The databases of extents come first: after a kill between two logs, no row may point to an unknown extent.
const commitOrder = [];

function commit() {
  commitOrder.forEach(log => log.commit());
}

// Returns the error, if any.
function save(database) {
  commit();
  try {
    logs.get(database).save();
    return undefined;
  } catch (error) {
    console.error(`Failed to save ${database.filename}, so its log keeps the changes: ${error.message}`);
    return error;
  }
}

// Replaces a method. The replacement gets the original, bound to the object, before the arguments.
function patch(Class, name, replacement) {
  const original = Class.prototype[name];
  if (typeof original !== 'function') {
    throw new Error(`${Class.name} has no ${name} any more: update durable-writes.cjs`);
  }

  Class.prototype[name] = function (...args) {
    return replacement.call(this, original.bind(this), ...args);
  };
}

// The constructor of each such database calls it. That of the accounts' settings does not, and gets no log.
patch(Loki, 'autosaveEnable', function (enable, ...args) {
  const log = new ChangeLog(this);
  logs.set(this, log);
  commitOrder.splice(path.basename(this.filename).includes('_extent_') ? 0 : commitOrder.length, 0, log);
  enable(...args);
});

// LokiJS takes the database or an error.
patch(Loki.LokiFsAdapter, 'loadDatabase', (_, file, callback) => Promise.try(snapshotFile.read, file).then(callback, callback));

patch(Loki, 'loadJSONObject', function (load, snapshot, options) {
  load(snapshot, options);
  logs.get(this)?.replay(snapshot.options?.snapshotId);
});

patch(Loki, 'addCollection', function (add, name, options) {
  const existing = this.getCollection(name);
  const collection = add(name, options);
  if (!existing) {
    logs.get(this)?.collectionAdded(collection, options);
  }

  return collection;
});

patch(Loki, 'removeCollection', function (remove, name) {
  remove(name);
  logs.get(this)?.collectionRemoved(name);
});

// LokiJS asks every five seconds, so it also repeats a save that has failed.
patch(Loki, 'autosaveDirty', function () {
  return logs.get(this).isMostlyGarbage;
});

patch(Loki, 'saveDatabaseInternal', function (saveUnlogged, callback) {
  return logs.has(this) ? callback(save(this)) : saveUnlogged(callback);
});

// Every response begins here. A read commits too, since it may show another request's change.
patch(http.ServerResponse, 'writeHead', (writeHead, ...args) => {
  commit();
  return writeHead(...args);
});

// The garbage collector goes by the rows in memory. A restart must not bring back a row whose extent it has deleted.
patch(FSExtentStore, 'deleteExtents', (deleteExtents, ...args) => {
  commit();
  return deleteExtents(...args);
});

// Empties the logs, which Baton 0.10.0 and a plain Azurite do not read.
exports.saveAll = () => {
  for (const [database, log] of logs) {
    if (log.hasEntries) {
      save(database);
    }
  }
};
