using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Every OffsetCommit for <see cref="Topics.Orders"/>, and the check of each OffsetFetch: it returns the last commit that was acknowledged,
/// or one that may have followed that. It may move that offset, but over no message.
/// </summary>
internal sealed class Commits(TestCluster cluster, Ledger ledger)
{
    private readonly Dictionary<(string Group, int Partition), List<Attempt>> _attempts = [];

    /// <summary>Commits with the client's name as the metadata, and retries.</summary>
    /// <exception cref="KafkaException">The member must join again.</exception>
    public Task CommitAsync(KafkaClient client, GroupMetadata member, params (int Partition, long Offset)[] offsets) =>
        client.RetryAsync(async () =>
        {
            var attempts = Array.ConvertAll(offsets, o => Begin(member.Group, o.Partition, o.Offset, client.Name));
            await SendAsync(client, member, offsets);
            Array.ForEach(attempts, attempt => attempt.AcknowledgedAt = cluster.Now);
            return true;
        });

    /// <summary>Whether it is no client's commit. A promotion that loses the first one leaves the log's start.</summary>
    public static bool IsNone(FetchedOffset fetched, Ledger ledger) => fetched.Offset < 0 || (ledger.HadLoss && fetched.Metadata is "");

    /// <summary>One attempt, which is not recorded.</summary>
    public static async Task<bool> SendAsync(KafkaClient client, GroupMetadata member, params (int Partition, long Offset)[] offsets)
    {
        var partitions = offsets.Select(o => new OffsetCommitPartition(o.Partition, o.Offset, -1, client.Name));
        var topic = new OffsetCommitTopic(Topics.Orders, [.. partitions]);
        var request = new OffsetCommitRequest(member.Group, member.Generation, member.MemberId, member.InstanceId, -1, [topic]);
        var response = await client.CallCoordinatorAsync<OffsetCommitResponse>(KafkaClient.GroupKey, member.Group, request);
        KafkaException.ThrowIf(KafkaException.FirstOf(response.Topics));
        return true;
    }

    /// <summary>Fetches and checks the offsets of both partitions; -1 where there is none.</summary>
    public async Task<Dictionary<int, long>> FetchAsync(KafkaClient client, string group)
    {
        var began = cluster.Now;
        var offsets = await new GroupMember(client, group, Topics.Orders).FetchCommitsAsync([0, 1]);
        offsets.ForEach(fetched => Check(group, fetched, began));
        return offsets.ToDictionary(fetched => fetched.Index, fetched => fetched.Offset);
    }

    public async Task AuditAsync(KafkaClient client, TimeSpan mark)
    {
        foreach (var attempt in _attempts.Values.SelectMany(all => all))
        {
            attempt.IsBinding &= !(attempt.AcknowledgedAt is { } at && at < mark && ledger.MayBeLost(at));
        }

        await Task.WhenAll(_attempts.Keys.Select(key => key.Group).Distinct().ToList().Select(group => FetchAsync(client, group)));
    }

    private Attempt Begin(string group, int partition, long offset, string metadata)
    {
        _attempts.TryAdd((group, partition), []);
        var attempts = _attempts[(group, partition)];
        attempts.Add(new Attempt(offset, metadata, cluster.Now));
        return attempts[^1];
    }

    private void Check(string group, FetchedOffset fetched, TimeSpan began)
    {
        var attempts = _attempts.GetValueOrDefault((group, fetched.Index), []);
        var last = attempts.FindLast(a => a.IsBinding && a.AcknowledgedAt is { } at && at < began && !ledger.MayBeLost(at));

        // An attempt that has failed may take effect at any later time.
        var possible = attempts.Where(a => !(a.AcknowledgedAt < last?.SentAt));
        var isKnown = possible.Any(a => a.Metadata == fetched.Metadata
            && (a.Offset == fetched.Offset || ledger.HasNoMessage(Topics.Orders, fetched.Index, a.Offset, fetched.Offset)));
        if (IsNone(fetched, ledger) ? last is not null : !isKnown)
        {
            throw new ViolationException(Promise.CommittedOffsets, $"group {group} has {fetched}, and its last commit is [{last}]");
        }
    }

    private sealed record Attempt(long Offset, string Metadata, TimeSpan SentAt)
    {
        public TimeSpan? AcknowledgedAt { get; set; }

        /// <summary>False once an audit has found that a promotion may have lost it.</summary>
        public bool IsBinding { get; set; } = true;
    }
}
