using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Topics;

namespace Baton.Node.Restore;

/// <summary>
/// Holds a restore's swap and its opening back until the secondaries can complete them after a promotion. Only <see cref="RestoreRunner"/>
/// waits. Each wait throws <see cref="ApiException"/> while it is not over, and returns the secondaries that it has not waited for.
/// </summary>
internal sealed class RestoreSecondaries(ImportCutover cutover, MirrorRole role, TimeProvider time)
{
    /// <summary>Outlasts a failover at a secondary.</summary>
    private static readonly TimeSpan AbsentWait = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, Awaited> _awaited = new(StringComparer.Ordinal);

    /// <summary>Forgets the other restores.</summary>
    public void Keep(IEnumerable<RestoreRecord> running)
    {
        foreach (var id in _awaited.Keys.Except(running.Select(restore => restore.Id), StringComparer.Ordinal).ToList())
        {
            _awaited.Remove(id);
        }
    }

    /// <summary>
    /// Waits for the copies, and for a cut in which the named groups have stopped. With that cut a secondary has all that they wrote to
    /// the replaced topics, so an undo is exact there too. The present topics still serve meanwhile.
    /// </summary>
    public async Task<IReadOnlyList<string>> WaitBeforeSwapAsync(
        MetadataState state, RestoreRecord restore, IReadOnlyList<TopicState> copies, CancellationToken ct)
    {
        if (!HaveGroups(state, restore))
        {
            _awaited[restore.Id] = new Awaited(restore.State, state.LastLsn, OffsetsOf(state, restore), time.GetTimestamp());
        }

        var awaited = _awaited[restore.Id];
        var skipped = Skipped(restore, awaited);
        var mirrored = copies.Where(copy => role.Mirror?.Topics?.Matches(copy) == true).ToList();
        foreach (var secondary in SecondariesOf(restore).Except(skipped, StringComparer.Ordinal))
        {
            await cutover.WaitForCopiesAsync(mirrored, awaited.Lsn, secondary, ct);
        }

        return skipped;
    }

    /// <summary>Whether the last <see cref="WaitBeforeSwapAsync"/> was for the offsets that the named groups have in this state.</summary>
    public bool HaveGroups(MetadataState state, RestoreRecord restore) =>
        _awaited.GetValueOrDefault(restore.Id)?.Offsets.SequenceEqual(OffsetsOf(state, restore)) == true;

    /// <summary>Waits as the end of an import does.</summary>
    public async Task<IReadOnlyList<string>> WaitBeforeOpenAsync(
        RestoreRecord restore, IReadOnlyList<TopicState> topics, CancellationToken ct)
    {
        if (_awaited.GetValueOrDefault(restore.Id)?.State != restore.State)
        {
            _awaited[restore.Id] = new Awaited(restore.State, Lsn: 0, Offsets: [], time.GetTimestamp());
        }

        var skipped = Skipped(restore, _awaited[restore.Id]);
        await cutover.PrepareAsync([.. topics.Select(topic => TopicImport.Finish(topic.Name, topic.TopicId))], skipped, ct);
        return skipped;
    }

    private static List<SavedOffset> OffsetsOf(MetadataState state, RestoreRecord restore) =>
        [.. restore.Positions.SelectMany(position => position.OffsetsIn(state))];

    private IEnumerable<string> SecondariesOf(RestoreRecord restore) =>
        role.Mirror is { Topics: { } topics } pair && restore.Topics.Any(member => topics.Matches(member.Name))
            ? pair.Secondaries.Select(peer => peer.ClusterId)
            : [];

    private List<string> Skipped(RestoreRecord restore, Awaited awaited)
    {
        if (role.Snapshot().HasRpoZero(restore.Topics.Select(member => member.Name)))
        {
            return [];
        }

        var isOver = time.GetElapsedTime(awaited.Since) >= AbsentWait;
        var skippable = isOver ? SecondariesOf(restore) : SecondariesOf(restore).Intersect(restore.Unconfirmed, StringComparer.Ordinal);
        return [.. skippable.Where(cutover.IsAbsent)];
    }

    /// <summary>The LSN stays the same for each attempt, so that a secondary with a steady lag reaches it.</summary>
    private sealed record Awaited(RestoreState State, long Lsn, IReadOnlyList<SavedOffset> Offsets, long Since);
}
