using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Pairs.Verify;

/// <summary>Compares two clusters: topics, log bounds, committed offsets, users, records and cuts. Neither must be a primary.</summary>
internal static class ClusterComparison
{
    /// <summary>Bisecting takes dozens of requests. Further partitions are reported with the chunks that differ.</summary>
    private const int MostNarrowed = 32;

    public static async Task<Comparison> RunAsync(VerifyRun run, CancellationToken ct)
    {
        var filter = FilterOf(run.A, run.B) ?? FilterOf(run.B, run.A) ?? TopicFilter.All;
        var topics = new TopicComparison(run, filter);
        await topics.RunAsync(ct);
        if (topics.UnmatchedPattern is { } pattern)
        {
            throw new CannotLookException(
                SettingText.Line("--topic", pattern, "no mirrored topic matches."), "`baton topics` lists the topics.");
        }

        var pairs = topics.Pairs;
        var partitions = await ListPartitionsAsync(run, pairs, ct);
        await run.SettleAsync("the log start and end offsets of partitions", partitions, (p, token) => p.ReadBoundsAsync(token), ct);
        var groups = await CompareGroupsAsync(run, pairs, ct);
        var users = new UserComparison(run);
        await users.RunAsync(ct);
        await CompareRecordsAsync(run, partitions, ct);
        var cuts = new[] { run.A, run.B }.Where(c => c.Source is not null && c.View.Configuration?.Topics is not null)
            .Select(c => new CutComparison(run, c, partitions)).ToList();
        await Task.WhenAll(cuts.Select(c => c.RunAsync(ct)));

        List<Difference> found = [.. partitions.SelectMany(p => p.Differences), .. groups.SelectMany(g => g.Differences)];
        found.AddRange(cuts.SelectMany(c => c.Differences));
        var deleted = found.Count > 0 ? await topics.DeletedAsync(ct) : [with(StringComparer.Ordinal)];
        var (ofA, ofB) = await VerifyRun.BothAsync(run.A.PlainChannelsAsync(ct), run.B.PlainChannelsAsync(ct));
        string?[] notCompared =
        [
            Note("Channels without a topic, whose LSNs differ by design", [.. ofA.Union(ofB, StringComparer.Ordinal)]),
            Note($"Topics that the patterns ({filter}) leave out", topics.Excluded),
            run.Topics is { } named ? $"Topics other than {string.Join(", ", named.Include)}." : null,
            run.Since is { } since ? $"Records from before {InWords.Time(since)}." : null,
            Note(
                "Older records that `attach --since` has left out",
                [.. partitions.Where(p => p.IsPartial).Select(p => $"{p.Key.Topic}-{p.Key.Partition}")]),
            Note("Topics that were deleted during the comparison", deleted),
            Note(
                "Compacted records, for which a node gave no checksums",
                [.. partitions.Where(p => p.SkipsCompacted).Select(p => $"{p.Key.Topic}-{p.Key.Partition}")]),
            .. cuts.Select(c => c.NotCompared),
            "Group members, transactional ids and producer sequences.",
        ];
        var differences = topics.Differences.Concat(found.Where(d => !deleted.Contains(d.Topic!))).Concat(users.Differences);
        return new Comparison(
            [run.A.Name, run.B.Name],
            pairs.Count,
            partitions.Count,
            groups.Count(g => g.HasOffsets),
            partitions.Sum(p => p.Records),
            [.. differences.OrderBy(d => d.Topic, StringComparer.Ordinal).ThenBy(d => d.Partition)],
            [.. notCompared.OfType<string>()]);
    }

    private static async Task<List<PartitionComparison>> ListPartitionsAsync(
        VerifyRun run, IReadOnlyList<TopicPair> pairs, CancellationToken ct)
    {
        // A partition whose leader does not say where the time lies is compared whole.
        var recent = run.Since is { } since ? await run.A.AppendsSinceAsync(pairs.Select(p => p.A), since, ct) : null;
        return
        [
            .. from pair in pairs
               from partition in Enumerable.Range(0, Math.Min(pair.A.Partitions.Count, pair.B.Partitions.Count))
               let fromLsn = recent?.Find(pair.A.Partitions[partition]) is { SizeBytes: not null } found ? found.Lsn : 1
               select new PartitionComparison(run, pair, partition, fromLsn),
        ];
    }

    private static TopicFilter? FilterOf(VerifiedCluster cluster, VerifiedCluster other) =>
        cluster.View.Configuration is { } configuration && configuration.Find(other.Id) is not null ? configuration.Topics : null;

    private static string? Note(string what, IReadOnlyCollection<string> names) =>
        names.Count > 0 ? $"{what}: {InWords.Few(names)}." : null;

    private static async Task<List<GroupComparison>> CompareGroupsAsync(VerifyRun run, IReadOnlyList<TopicPair> pairs, CancellationToken ct)
    {
        var names = pairs.ToDictionary(p => p.A.Name, p => p.Name, StringComparer.Ordinal);
        var (ofA, ofB) = await VerifyRun.BothAsync(run.A.GroupIdsAsync(ct), run.B.GroupIdsAsync(ct));
        List<GroupComparison> groups = [.. ofA.Union(ofB, StringComparer.Ordinal).Select(id => new GroupComparison(run, id, names))];
        await run.SettleAsync("the committed offsets of groups", groups, (g, token) => g.ReadAsync(token), ct);
        return groups;
    }

    private static async Task CompareRecordsAsync(VerifyRun run, List<PartitionComparison> partitions, CancellationToken ct)
    {
        var (done, records) = (0, 0L);
        await VerifyRun.EachAsync(
            partitions,
            async (partition, token) =>
            {
                await partition.CompareRecordsAsync(Compared, token);
                Interlocked.Increment(ref done);
            },
            ct);
        await VerifyRun.EachAsync(
            partitions.Where(p => p.RecordsDiffer).Take(MostNarrowed),
            async (partition, token) =>
            {
                run.Progress("Locating the records that differ.");
                await partition.NarrowAsync(token);
            },
            ct);

        void Compared(int more) => run.Progress(
            $"Comparing checksums: {done} of {partitions.Count} partitions, {Lines.Count(Interlocked.Add(ref records, more), "record")}.");
    }
}
