using System.Text.Json.Serialization;

namespace Baton.Storage.Wal.JournalFormats;

/// <summary>
/// Which journal may write each channel, and where its unflushed batches are. One table row for the cluster, so one conditional write
/// hands over any number of channels. <c>NodeJournal</c> has the protocol.
/// </summary>
/// <param name="Revision">Rises with every change.</param>
/// <param name="NextJournal">The id of the next journal. A lower id that is not listed never comes back.</param>
/// <param name="Journals">The journals that a tenure refers to.</param>
/// <param name="Channels">Each channel's tenures, oldest first. The last is the present one.</param>
internal sealed record JournalDirectory(
    long Revision, long NextJournal, IReadOnlyList<JournalInfo> Journals, IReadOnlyDictionary<string, IReadOnlyList<Tenure>> Channels)
{
    public static JournalDirectory Empty { get; } = new(0, 1, [], new Dictionary<string, IReadOnlyList<Tenure>>(StringComparer.Ordinal));

    /// <summary>A segment has been in the table. From then on sweeps look there.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool UsesTable { get; init; }

    public JournalInfo? Find(long journal) => Journals.FirstOrDefault(j => j.Id == journal);

    /// <summary>The channel's present term; 0 if no journal has it.</summary>
    public long TermOf(string channel) => Channels.TryGetValue(channel, out var tenures) ? tenures[^1].Term : 0;

    public bool Holds(long journal, string channel, long term) =>
        Channels.GetValueOrDefault(channel) is [.., { LastSegment: null } present] && present.Journal == journal && present.Term == term;

    /// <summary>The channel's tenures, the present one through the last segment that is listed now.</summary>
    public IReadOnlyList<Tenure> TenuresOf(string channel) => [.. (Channels.GetValueOrDefault(channel) ?? []).Select(Ended)];

    /// <summary>Hands the channels whose terms are news to the journal of <paramref name="openId"/>, which is listed if need be.</summary>
    public JournalDirectory HandOver(string openId, string owner, IEnumerable<(string Channel, long Term)> channels)
    {
        var listed = Journals.FirstOrDefault(j => j.OpenId == openId);
        var journal = listed ?? new JournalInfo(NextJournal, owner, openId);
        var changed = Change(channels.Where(c => c.Term > TermOf(c.Channel)).Select(c => (c.Channel, Extended(c.Channel, c.Term))));
        return ReferenceEquals(changed, this) || listed is not null
            ? changed
            : changed with { NextJournal = NextJournal + 1, Journals = [.. changed.Journals, journal] };

        // Empty tenures are dropped, or each takeover that fails would add one.
        IReadOnlyList<Tenure> Extended(string channel, long term) =>
            [.. TenuresOf(channel).Where(t => !t.IsEmpty()), new(term, journal.Id, Math.Max(1, journal.LastSegment))];
    }

    /// <summary>Lists a journal's next segment.</summary>
    public JournalDirectory WithSegment(long journal, long segment, bool isInTable = false)
    {
        if (Find(journal) is not { } info || info.LastSegment >= segment)
        {
            return this;
        }

        var needed = (info.TableSegments ?? []).Where(s => !IsObsolete(journal, s));
        long[] inTable = [.. isInTable ? needed.Append(segment) : needed];
        var listed = With(info with { LastSegment = segment, TableSegments = inTable.Length > 0 ? inTable : null });
        return listed with { UsesTable = UsesTable || isInTable };
    }

    /// <summary>Notes a journal's checkpoint, if there is a new one, and drops what its channels have flushed.</summary>
    public JournalDirectory Trim(long journal, JournalPlace? checkpoint, IEnumerable<FlushProgress> progress)
    {
        if (Find(journal) is not { } info)
        {
            return this;
        }

        var noted = checkpoint is null || checkpoint == info.Checkpoint ? this : With(info with { Checkpoint = checkpoint });
        var checkpointSegment = (checkpoint ?? info.Checkpoint)?.Segment ?? 0;
        return noted.Change(progress.Where(p => Holds(journal, p.Channel, p.Term)).Select(p => (p.Channel, Trimmed(p))));

        IReadOnlyList<Tenure> Trimmed(FlushProgress flushed)
        {
            var tenures = Channels[flushed.Channel];
            var first = Math.Max(tenures[^1].FirstSegment, Math.Min(flushed.OldestSegment, checkpointSegment));
            return flushed.IsReleased
                ? []
                : [.. flushed.NeedsEarlierTenures ? tenures.SkipLast(1) : [], tenures[^1] with { FirstSegment = first }];
        }
    }

    /// <summary>Ends tenures whose writers have failed, so that they do not keep the journal's later segments.</summary>
    public JournalDirectory Abandon(long journal, IEnumerable<(string Channel, long Term)> channels) =>
        Change(channels.Where(c => Holds(journal, c.Channel, c.Term)).Select(c => (c.Channel, TenuresOf(c.Channel))));

    /// <summary>Ends tenures that have written nothing, as empty ones. Not after a hand-over: the successor reads their segments.</summary>
    public JournalDirectory AbandonUnused(long journal, IEnumerable<(string Channel, long Term)> channels)
    {
        return Change(channels.Where(c => Holds(journal, c.Channel, c.Term)).Select(c => (c.Channel, Emptied(Channels[c.Channel]))));

        static IReadOnlyList<Tenure> Emptied(IReadOnlyList<Tenure> tenures) =>
            [.. tenures.SkipLast(1), tenures[^1] with { LastSegment = tenures[^1].FirstSegment - 1 }];
    }

    /// <summary>Drops a channel whose log was deleted at <paramref name="term"/>.</summary>
    public JournalDirectory Without(string channel, long term) => TermOf(channel) < term ? Change([(channel, [])]) : this;

    /// <summary>Whether a segment may be deleted. Once that is true it stays true, so any revision may be asked.</summary>
    public bool IsObsolete(long journal, long segment) => Find(journal) is { } info
        ? segment < info.LastSegment && !Channels.Values.Any(tenures => tenures.Any(t => t.Covers(journal, segment)))
        : journal < NextJournal;

    private Tenure Ended(Tenure tenure) => tenure with { LastSegment = tenure.LastSegment ?? Find(tenure.Journal)!.LastSegment };

    private JournalDirectory With(JournalInfo info) => this with { Journals = [.. Journals.Select(j => j.Id == info.Id ? info : j)] };

    private JournalDirectory Change(IEnumerable<(string Channel, IReadOnlyList<Tenure> Tenures)> changes)
    {
        Dictionary<string, IReadOnlyList<Tenure>>? channels = null;
        foreach (var (channel, tenures) in changes.Where(c => !c.Tenures.SequenceEqual(Channels.GetValueOrDefault(c.Channel) ?? [])))
        {
            channels ??= new Dictionary<string, IReadOnlyList<Tenure>>(Channels, StringComparer.Ordinal);
            channels[channel] = tenures;
            if (tenures.Count == 0)
            {
                channels.Remove(channel);
            }
        }

        if (channels is null)
        {
            return this;
        }

        var used = channels.Values.SelectMany(tenures => tenures).Select(t => t.Journal).ToHashSet();
        return this with { Channels = channels, Journals = [.. Journals.Where(j => used.Contains(j.Id))] };
    }
}

/// <summary>One journal.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Owner">The node that writes it, for people to read.</param>
/// <param name="OpenId">Tells a writer whose response was lost that the journal is its own.</param>
internal sealed record JournalInfo(long Id, string Owner, string OpenId)
{
    /// <summary>The only segment that may still grow. Segments are numbered from 1.</summary>
    public long LastSegment { get; init; }

    /// <summary>Its segments that are table partitions and may still be needed. The others are blobs.</summary>
    public IReadOnlyList<long>? TableSegments { get; init; }

    /// <summary>The last full checkpoint: the state of every open channel follows.</summary>
    public JournalPlace? Checkpoint { get; init; }
}

/// <summary>A place between two blocks of a journal.</summary>
/// <param name="Segment">The segment.</param>
/// <param name="Block">The number of the next block in it, from 1.</param>
/// <param name="Offset">Its offset in bytes; 0 for the first.</param>
internal sealed record JournalPlace(long Segment, long Block, long Offset);

/// <summary>One term of a channel in one journal.</summary>
/// <param name="Term">The term.</param>
/// <param name="Journal">The journal.</param>
/// <param name="FirstSegment">What the term wrote into earlier segments is in the channel's own log.</param>
/// <param name="LastSegment">The segment at which the channel was handed over or abandoned; null until then.</param>
internal sealed record Tenure(long Term, long Journal, long FirstSegment, long? LastSegment = null)
{
    public bool Covers(long journal, long segment) => Journal == journal && segment >= FirstSegment && !(segment > LastSegment);

    /// <summary>It has ended, and covers no segment.</summary>
    public bool IsEmpty() => LastSegment < FirstSegment;

    /// <summary>The segments of a tenure that has ended.</summary>
    public IEnumerable<long> Segments() =>
        Enumerable.Range(0, (int)Math.Max(0, LastSegment!.Value - FirstSegment + 1)).Select(n => FirstSegment + n);
}

/// <summary>How far a channel's own log has caught up with the journals.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Term">Its term.</param>
/// <param name="OldestSegment">The first segment of the present tenure that may have an unflushed batch.</param>
/// <param name="NeedsEarlierTenures">Batches of earlier terms are unflushed.</param>
/// <param name="IsReleased">It is closed, its own log is complete, and its manifest has the term.</param>
internal sealed record FlushProgress(string Channel, long Term, long OldestSegment, bool NeedsEarlierTenures, bool IsReleased);

/// <summary>The directory as it was read; without an ETag where there is no row yet.</summary>
internal sealed record VersionedDirectory(JournalDirectory Directory, Azure.ETag? ETag);
