// The write-ahead log of one LokiJS database. The database's own file is its snapshot, in Azurite's format. FILE.log has the snapshot's
// id in its first line, and in each further line the changes of one commit. Entries are not synced: they outlast the process, not the
// machine.
//
//   killed while it                           the next start finds                 and loads
//   appends a line                            a last line without its end          the lines before; that one was not acknowledged
//   writes a snapshot's draft                 the old snapshot and its log         both
//   has renamed the draft, or resets the log  a log with another id, or with none  the snapshot, which has everything
//   replays                                   the same files                       both
//
// Azurite saves every database before it serves, so nothing is ever appended behind a torn line. An Azurite without this patch saves
// no id, so a log that it has outdated is not replayed.
'use strict';

const { randomUUID } = require('crypto');
const fs = require('fs');
const snapshotFile = require('./snapshot-file.cjs');

const minGarbageBytes = 4 * 1024 * 1024;
const renameAttempts = 30;
const renameBackoffMs = 100;

// Windows does not replace a file that a virus scanner or a backup has open. This blocks, since no request may run during a save.
function replace(draft, file) {
  for (let attempt = 1; ; attempt++) {
    try {
      return fs.renameSync(draft, file);
    } catch (error) {
      if (attempt === renameAttempts || !['EPERM', 'EACCES', 'EBUSY'].includes(error.code)) {
        throw error;
      }

      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, renameBackoffMs);
    }
  }
}

// About how much of the snapshot and the log a save would keep.
class LiveRows {
  bytes = 0;
  #collections = new Map();

  set(name, id, bytes) {
    const rows = this.#collections.getOrInsertComputed(name, () => new Map());
    this.bytes += bytes - (rows.get(id) ?? 0);
    rows.set(id, bytes);
  }

  drop(name) {
    this.#collections.get(name)?.forEach(bytes => (this.bytes -= bytes));
    this.#collections.delete(name);
  }
}

module.exports = class ChangeLog {
  #database;
  #file;
  #descriptor; // undefined until the first save. The log is never renamed or deleted, so it stays open
  #pending = [];
  #bytes = 0;
  #entryBytes = 0;
  #snapshotBytes = 0;
  #live = new LiveRows();

  // An append blob's row lists up to 50,000 blocks. Azurite only pushes to a row's list or replaces it, so an entry has the new blocks.
  #storedBlocks = new WeakMap();

  constructor(database) {
    this.#database = database;
    this.#file = `${database.filename}.log`;
  }

  get hasEntries() {
    return this.#entryBytes > 0;
  }

  // No request runs during a save, so a database that only grows gets none. A save writes no more than it frees.
  get isMostlyGarbage() {
    const garbageBytes = this.#snapshotBytes + this.#entryBytes - this.#live.bytes;
    return this.hasEntries && garbageBytes > Math.max(minGarbageBytes, this.#live.bytes);
  }

  collectionAdded(collection, options) {
    const { name } = collection;
    this.#record({ type: 'create', name, options });
    collection.on(['insert', 'update'], rows => [rows].flat().forEach(row => this.#recordRow(name, row)));
    collection.on('delete', row => {
      this.#record({ type: 'delete', name, id: row.$loki });
      this.#live.set(name, row.$loki, 0);
    });
  }

  collectionRemoved(name) {
    this.#record({ type: 'drop', name });
    this.#live.drop(name);
  }

  // Appends all changes since the last commit as one line, so that a kill keeps all of them or none.
  commit() {
    if (this.#pending.length > 0) {
      this.#entryBytes += this.#append(`[${this.#pending.join(',')}]`);
      this.#pending = [];
    }
  }

  // Writes a snapshot and empties the log. Call it after a commit. If it throws, the old snapshot and its log are still in force.
  save() {
    const { filename, options, collections } = this.#database;
    options.snapshotId = randomUUID();
    const live = new LiveRows();
    const bytes = snapshotFile.write(`${filename}~`, this.#database, ({ name }, row, length) => live.set(name, row.$loki, length));
    replace(`${filename}~`, filename);
    this.#snapshotBytes = bytes;
    this.#live = live;
    this.#reset(options.snapshotId);
    collections.forEach(collection => collection.data.forEach(row => this.#noteBlocks(row)));
  }

  // Applies the log to the database, which has just loaded the snapshot with this id.
  replay(snapshotId) {
    const lines = snapshotFile.wholeLines(fs.existsSync(this.#file) ? fs.readFileSync(this.#file) : Buffer.alloc(0));
    if (snapshotId === undefined || lines.next().value !== snapshotId) {
      return;
    }

    // LokiJS would maintain its indexes for each change, and choose the ids itself.
    const changed = new Map();
    for (const changes of this.#entries(lines)) {
      changes.forEach(change => this.#apply(change, changed));
    }

    for (const [collection, rows] of changed) {
      collection.data = [...rows.values()];
      collection.idIndex = null;
      collection.ensureAllIndexes(true);
    }
  }

  *#entries(lines) {
    for (const line of lines) {
      let changes;
      try {
        changes = JSON.parse(line);
      } catch (error) {
        console.error(`${this.#file} has a damaged entry, as after a power loss. The changes from there on are lost: ${error.message}`);
        return;
      }

      yield changes;
    }
  }

  #apply({ type, name, options, id, row, keptBlocks }, changed) {
    if (type === 'create') {
      this.#database.addCollection(name, options);
      return;
    }

    const collection = this.#database.getCollection(name);
    if (type === 'drop') {
      changed.delete(collection);
      this.#database.removeCollection(name);
      return;
    }

    if (!changed.has(collection)) {
      changed.set(collection, new Map(collection.data.map(stored => [stored.$loki, stored])));
    }

    const rows = changed.get(collection);
    if (type === 'delete') {
      rows.delete(id);
      return;
    }

    if (keptBlocks) {
      const blocks = rows.get(row.$loki).committedBlocksInOrder;
      blocks.push(...row.committedBlocksInOrder);
      row.committedBlocksInOrder = blocks;
    }

    rows.set(row.$loki, row);
    collection.maxId = Math.max(collection.maxId, row.$loki);
  }

  // Returns the length of the change.
  #record(change) {
    if (this.#descriptor === undefined) {
      return 0;
    }

    const text = JSON.stringify(change);
    this.#pending.push(text);
    return text.length;
  }

  #recordRow(name, row) {
    const stored = this.#storedBlocks.get(row);
    if (stored?.id === row.$loki && stored.blocks === row.committedBlocksInOrder) {
      const committedBlocksInOrder = stored.blocks.slice(stored.count);
      this.#record({ type: 'put', name, row: { ...row, committedBlocksInOrder }, keptBlocks: true });
    } else {
      this.#live.set(name, row.$loki, this.#record({ type: 'put', name, row }));
    }

    this.#noteBlocks(row);
  }

  #noteBlocks(row) {
    const blocks = row.committedBlocksInOrder;
    if (blocks) {
      this.#storedBlocks.set(row, { id: row.$loki, blocks, count: blocks.length });
    }
  }

  #reset(snapshotId) {
    this.#writeOrExit(() => {
      // Not for appending: Windows does not truncate such a file.
      this.#descriptor ??= fs.openSync(this.#file, fs.constants.O_WRONLY | fs.constants.O_CREAT);
      fs.ftruncateSync(this.#descriptor);
    });
    this.#bytes = 0;
    this.#entryBytes = 0;
    this.#append(snapshotId);
  }

  #append(text) {
    const line = Buffer.from(`${text}\n`);
    this.#writeOrExit(() => {
      for (let written = 0; written < line.length; ) {
        written += fs.writeSync(this.#descriptor, line, written, line.length - written, this.#bytes + written);
      }
    });
    this.#bytes += line.length;
    return line.length;
  }

  // Memory is then ahead of the disk, and any response could show what a restart takes back.
  #writeOrExit(write) {
    try {
      write();
    } catch (error) {
      console.error(`Failed to write ${this.#file}: ${error.message}. The emulator exits, and keeps every write that it acknowledged.`);
      process.exit(1);
    }
  }
};
