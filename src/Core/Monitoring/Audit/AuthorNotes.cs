using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Audit;

/// <summary>
/// The authors of a metadata leader's latest changes. A secondary gets the difference between two states and not the commands, so it finds
/// a change's authors by the resource. The notes are in memory and end with the term: no stored format has them.
/// </summary>
public sealed class AuthorNotes
{
    /// <summary>A secondary that is further behind does not learn the authors of the oldest changes.</summary>
    public const int Capacity = 5_000;

    private readonly Lock _gate = new();
    private readonly Queue<Entry> _entries = [];

    /// <summary>What each secondary has mirrored. Its requests omit that while it starts over, as after a lost connection.</summary>
    private readonly Dictionary<string, (long Lsn, long CutLsn)> _mirrored = [with(StringComparer.Ordinal)];

    /// <summary>The author that a secondary shows for a change: all who have changed its resource since the previous response.</summary>
    public static Author Find(ILookup<string, AuthorNote> notes, MetadataChange change, string primary) =>
        change.Resource is { } resource && notes.Contains(resource)
            ? Author.AtPrimary(InWords.Few([.. notes[resource].Select(note => note.By)]), primary)
            : Author.Mirroring(primary);

    /// <summary>Notes the changes of the append that ends at <paramref name="lsn"/>.</summary>
    public void Add(long lsn, IEnumerable<MetadataChange> changes, Author author)
    {
        lock (_gate)
        {
            foreach (var change in changes.Where(change => change.Resource is not null))
            {
                _entries.Enqueue(new Entry(lsn, change.IsInCut, new AuthorNote(change.Resource!, author.Principal)));
                if (_entries.Count > Capacity)
                {
                    _entries.Dequeue();
                }
            }
        }
    }

    /// <summary>Notes how far the sender of <paramref name="request"/> is.</summary>
    public void Acknowledge(MirrorMetadataRequest request)
    {
        lock (_gate)
        {
            var known = _mirrored.GetValueOrDefault(request.ClusterId);
            _mirrored[request.ClusterId] = (Math.Max(known.Lsn, request.SinceLsn), Math.Max(known.CutLsn, request.CutLsn));
        }
    }

    /// <summary>A response, with the authors of what is new in it to <paramref name="secondary"/>.</summary>
    public PortableMetadata AddTo(PortableMetadata news, string secondary)
    {
        if (news.IsEmpty)
        {
            return news;
        }

        lock (_gate)
        {
            var known = _mirrored.GetValueOrDefault(secondary);

            // The secondary must not learn the names of topics that it does not mirror.
            var topics = news.Topics.Select(topic => topic.Name).Concat(news.DeletedTopics).Select(AuthorNote.OfTopic)
                .ToHashSet(StringComparer.Ordinal);
            var anyTopic = AuthorNote.OfTopic("");
            var notes = _entries
                .Where(e => e.IsInCut ? e.Lsn > known.CutLsn && e.Lsn <= news.Cut?.Changes.Lsn : e.Lsn > known.Lsn && e.Lsn <= news.Lsn)
                .Select(e => e.Note)
                .Where(note => !note.Resource.StartsWith(anyTopic, StringComparison.Ordinal) || topics.Contains(note.Resource))
                .Distinct()
                .ToList();
            return notes.Count == 0 ? news : news with { Authors = notes };
        }
    }

    private sealed record Entry(long Lsn, bool IsInCut, AuthorNote Note);
}
