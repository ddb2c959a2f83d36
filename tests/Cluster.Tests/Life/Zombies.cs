using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Members that lose a partition to a newcomer in the middle of a transactional commit, and then commit again as if nothing had happened.
/// Each has a group of its own, and starts over with another if a fault gets in the way.
/// </summary>
internal sealed class Zombies(TestCluster cluster, Ledger ledger)
{
    private const long Committed = 1, Pending = 2, Stale = 3;
    private const int SessionTimeoutMs = 6_000;

    /// <summary>Outlasts a session that failovers have started again.</summary>
    private const int TransactionTimeoutMs = 60_000;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    private int _groups;

    private enum Exit
    {
        /// <summary>It takes part in the rebalance, and a late commit has its earlier generation or epoch.</summary>
        Rejoins,

        /// <summary>Its session expires.</summary>
        Stalls,

        /// <summary>The newcomer has its <c>group.instance.id</c>.</summary>
        IsReplaced,
    }

    public Task RunAsync() => Task.WhenAll(
        RunAsync(Exit.Rejoins, usesConsumerProtocol: false),
        RunAsync(Exit.Rejoins, usesConsumerProtocol: true),
        RunAsync(Exit.Stalls, usesConsumerProtocol: false),
        RunAsync(Exit.Stalls, usesConsumerProtocol: true),
        RunAsync(Exit.IsReplaced, usesConsumerProtocol: false));

    private static GroupMember MemberOf(KafkaClient client, string group, Exit exit) =>
        new(client, group, Topics.Orders) { SessionTimeoutMs = SessionTimeoutMs, InstanceId = exit == Exit.IsReplaced ? "pod" : null };

    private static async Task<bool> IsFencedAsync(Task commit)
    {
        try
        {
            await commit;
            return false;
        }
        catch (KafkaException e) when (e.Error
            is KafkaError.IllegalGeneration or KafkaError.UnknownMemberId or KafkaError.StaleMemberEpoch or KafkaError.FencedInstanceId)
        {
            return true;
        }
    }

    private async Task RunAsync(Exit exit, bool usesConsumerProtocol)
    {
        var options = new ClientOptions { UsesConsumerProtocol = usesConsumerProtocol };
        for (var isDone = false; !isDone;)
        {
            var group = $"handover{_groups++}";
            var (old, next) = (new KafkaClient(cluster, $"{group}.old", options), new KafkaClient(cluster, $"{group}.new", options));
            try
            {
                // A promotion with loss may rewind the group to before any step.
                if (await HandOverAsync(group, old, next, exit) is { } wrong && !ledger.HasLoss)
                {
                    throw new ViolationException(Promise.ZombiesAreFenced, $"in group {group}, whose member {exit}, {wrong}");
                }

                isDone = true;
            }
            catch (IOException e)
            {
                await old.BackOffAsync(e, failures: 5);
            }

            old.Process.Kill();
            next.Process.Kill();
        }
    }

    /// <summary>Returns what went wrong, or null.</summary>
    private async Task<string?> HandOverAsync(string group, KafkaClient old, KafkaClient next, Exit exit)
    {
        var (zombie, newcomer) = (MemberOf(old, group, exit), MemberOf(next, group, exit));
        var producer = await TransactionalProducer.InitAsync(old, group, TransactionTimeoutMs);
        await UntilAssignedAsync(zombie, beside: null);
        var before = zombie.Metadata;
        await Commits.SendAsync(old, before, (0, Committed), (1, Committed));
        await producer.SendOffsetsAsync(before, Topics.Orders, new(0, Pending), new(1, Pending));

        var moved = await UntilAssignedAsync(newcomer, beside: exit == Exit.Rejoins ? zombie : null);
        var fetching = newcomer.FetchOffsetsAsync([moved]);
        await cluster.AdvanceAsync(HeartbeatInterval);
        await producer.EndAsync(commits: true);
        if ((await fetching)[moved.Index] is not Pending and var start)
        {
            return $"the newcomer starts at {start}, and not behind the transaction that was committing";
        }

        if (!await IsFencedAsync(Commits.SendAsync(old, before, (moved.Index, Stale)))
            || !await IsFencedAsync(producer.SendOffsetsAsync(before, Topics.Orders, new TxnOffsetCommitPartition(moved.Index, Stale))))
        {
            return $"{before} could commit for the partition of {newcomer.Metadata}";
        }

        await producer.EndAsync(commits: true);
        return (await newcomer.FetchOffsetsAsync([moved]))[moved.Index] == Pending ? null : "a rejected commit has changed the offset";
    }

    private async Task<Partition> UntilAssignedAsync(GroupMember member, GroupMember? beside)
    {
        while (true)
        {
            var joining = member.JoinAsync();
            await cluster.AdvanceAsync(HeartbeatInterval);
            await (beside?.JoinAsync() ?? Task.CompletedTask);
            if (await joining is [var partition, ..])
            {
                return partition;
            }
        }
    }
}
