using System.Text.Json;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Monitoring.Audit;

/// <summary>A timeline entry about changes that clients have made. Its fields are those of <c>GET /api/timeline</c>.</summary>
public sealed record ChangeEntry(string Id, string Kind, DateTimeOffset At, string Summary, string By, string? Reason)
{
    /// <summary>The old values, the earliest change's first.</summary>
    public IReadOnlyList<string>? Was { get; init; }

    /// <summary>The commands that undo the changes, in the order in which to run them.</summary>
    public IReadOnlyList<string>? Undo { get; init; }

    /// <summary>How many changes have their old values and commands only in the node's log.</summary>
    public long? Omitted { get; init; }
}

/// <summary>
/// Changes that wait for the timeline. Those of one kind and author share an entry, so a burst takes few rows and bounded memory. Changes
/// that risk records have their own entry, so harmless ones do not displace them. Not thread-safe.
/// </summary>
public sealed class ChangeBacklog
{
    /// <summary>Entries that wait. Beyond them, the changes of all further authors share one entry of each kind.</summary>
    public const int Capacity = 100;

    /// <summary>While fewer entries wait, a full one is continued in another.</summary>
    private const int ContinuesBelow = 10;

    private const int NamedSubjects = 10;

    /// <summary>For an entry's old values and commands, as JSON. A table's column holds 32,768 characters.</summary>
    private const int MaxUndoLength = 12_000;

    /// <summary>The partitions of one DeleteRecords arrive as separate requests.</summary>
    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(200);

    private static readonly Author Others = new("several callers, whom the metadata leader's log names");

    private readonly List<Waiting> _waiting = [];

    /// <summary>Adds a change that was made at <paramref name="at"/>.</summary>
    public void Add(MetadataChange change, Author author, DateTimeOffset at)
    {
        ArgumentNullException.ThrowIfNull(change);
        author = _waiting.Count < Capacity || Find(change, author) is not null ? author : Others;
        var entry = Find(change, author);
        if (entry is null || (_waiting.Count < ContinuesBelow && !entry.HasRoomFor(change)))
        {
            entry = new Waiting(change, author, at);
            _waiting.Add(entry);
        }

        entry.Add(change);
    }

    /// <summary>How long the oldest entry should still wait for further changes; null if it should not.</summary>
    public TimeSpan? GathersFor(DateTimeOffset now) =>
        _waiting is [{ First.Kind: RecordDeletion.Kind } oldest, ..] && (now - oldest.Since).Duration() < GatherTime ? GatherTime : null;

    /// <summary>Removes the oldest entry and gives it <paramref name="id"/>; null if none waits.</summary>
    public ChangeEntry? Take(string id)
    {
        if (_waiting is not [var oldest, ..])
        {
            return null;
        }

        _waiting.RemoveAt(0);
        return oldest.ToEntry(id);
    }

    private Waiting? Find(MetadataChange change, Author author) =>
        _waiting.FindLast(w => w.First.Kind == change.Kind && w.First.RisksRecords == change.RisksRecords && w.Author == author);

    private sealed class Waiting(MetadataChange first, Author author, DateTimeOffset since)
    {
        private readonly List<string> _subjects = [];
        private readonly List<string> _was = [];
        private readonly List<string> _undo = [];
        private long _count;
        private long _omitted;
        private int _length;

        public MetadataChange First => first;

        public Author Author => author;

        public DateTimeOffset Since => since;

        public bool HasRoomFor(MetadataChange change) => _length + LengthOf(change) <= MaxUndoLength;

        public void Add(MetadataChange change)
        {
            if (_count++ < NamedSubjects)
            {
                _subjects.Add(change.Subject);
            }

            if (!HasRoomFor(change))
            {
                _omitted++;
                return;
            }

            _length += LengthOf(change);
            if (change.Was is { } was)
            {
                _was.Add(was);
            }

            // The last change is undone first.
            _undo.InsertRange(0, NewCommands(change));
        }

        public ChangeEntry ToEntry(string id)
        {
            var named = string.Join(", ", _subjects) + (_count > _subjects.Count ? $" and {_count - _subjects.Count} more" : "");
            var summary = _count == 1 ? $"{first.Verb} {first.Noun} {named}." : $"{first.Verb} {_count} {first.Noun}s: {named}.";
            return new ChangeEntry(id, first.Kind, since, summary, author.Principal, author.Reason)
            {
                Was = _was.Count > 0 ? _was : null,
                Undo = _undo.Count > 0 ? [.. UndoCommands.InSafeOrder(_undo)] : null,
                Omitted = _omitted > 0 ? _omitted : null,
            };
        }

        private List<string> NewCommands(MetadataChange change) => [.. change.Undo.Where(command => !_undo.Contains(command))];

        private int LengthOf(MetadataChange change) =>
            NewCommands(change).Append(change.Was).Sum(text => text is null ? 0 : JsonSerializer.Serialize(text, BatonJson.Options).Length);
    }
}
