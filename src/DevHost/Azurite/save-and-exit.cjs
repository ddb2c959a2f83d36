// Azurite writes blob bytes to disk before it responds, but keeps the metadata that points to them, and all tables, in LokiJS databases
// that it saves every five seconds. Its own shutdown does not close that gap: it prints first, which crashes it when the reader of its
// output is dead, and it acknowledges requests in flight after the last save.
'use strict';

const fs = require('fs');
const Loki = require('lokijs');

const databases = new Set();
const autosaveEnable = Loki.prototype.autosaveEnable;
if (typeof autosaveEnable !== 'function') {
  throw new Error('LokiJS has no autosaveEnable any more: update save-and-exit.cjs');
}

// Only databases on disk enable it.
Loki.prototype.autosaveEnable = function (...args) {
  databases.add(this);
  return autosaveEnable.apply(this, args);
};

// LokiJS takes a database for saved before it writes it, and ignores a failure. Windows fails the save while a virus scanner or a backup
// has the file open. Without this, neither the next timed save nor the exit would repeat it.
const saveDatabaseInternal = Loki.prototype.saveDatabaseInternal;
Loki.prototype.saveDatabaseInternal = function (callback) {
  saveDatabaseInternal.call(this, (error) => {
    if (error) {
      this.collections.forEach(collection => (collection.dirty = true));
      console.error(`Failed to save ${this.filename}; the next save repeats it: ${error.message}`);
    }

    callback?.(error);
  });
};

// Blocks for up to three seconds while the file is in use, since no request may run between the last save and the exit.
function replace(draft, file) {
  for (let attempt = 1; ; attempt++) {
    try {
      return fs.renameSync(draft, file);
    } catch (error) {
      if (attempt === 30 || !['EPERM', 'EACCES', 'EBUSY'].includes(error.code)) {
        throw error;
      }

      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    }
  }
}

// Saves and exits in one turn of the event loop, so that no request is acknowledged after the save.
module.exports = function saveAndExit() {
  databases.forEach(database => database.autosaveDisable());
  if ([...databases].some(database => database.throttledSavePending)) {
    setTimeout(saveAndExit, 1); // a timed save is in flight, and would replace the newer file
    return;
  }

  for (const database of databases) {
    if (database.autosaveDirty()) {
      fs.writeFileSync(`${database.filename}~`, database.serialize());
      replace(`${database.filename}~`, database.filename);
    }
  }

  // Tells the next start that nothing was lost: see RunMarker.cs.
  if (process.env.BATON_UNSAVED_FILE) {
    fs.rmSync(process.env.BATON_UNSAVED_FILE, { force: true });
  }

  process.exit(0);
};
