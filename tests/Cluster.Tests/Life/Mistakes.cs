using System.Globalization;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Each audit makes a mistake in a table and its group, and undoes that of the audit before. So failovers and promotions lie between the
/// two. It also restores the topic of the transactions as of that audit, alone and with another, and checks the copies.
/// </summary>
internal sealed class Mistakes(TestCluster cluster, Ledger ledger, Topics topics, Payments payments)
{
    /// <summary>It has RPO 0 wherever the payments are chosen.</summary>
    public const string Table = $"{Topics.Payments}.accounts";

    /// <summary>It begins the names of the copies. They are deleted after their checks, which Metadata may not show at once.</summary>
    public const string Earlier = "earlier";

    private const string Group = "accountants";

    private Before? _before;
    private long _lastOffset = -1;
    private int _count;

    /// <summary>Call it before <c>baton verify</c>, so that no later promotion may lose the mistake.</summary>
    /// <param name="primary">The primary.</param>
    /// <param name="mark">The time up to which the audit checks the ledger.</param>
    public async Task UndoAndRepeatAsync(Region primary, TimeSpan mark)
    {
        if (_before is { } before)
        {
            await Task.WhenAll(
                UndoAsync(primary, before), AuditPaymentsAsync(primary, before.Mark), AuditWholeAsync(primary, before.At));
        }
        else
        {
            await cluster.Operator.InsistAsync(
                $"topics create {Table} --config cleanup.policy=compact,delete --config segment.ms=1 "
                + $"--config min.cleanable.dirty.ratio=0 -c {primary}");
        }

        var client = ClientAt(primary);
        var partition = await FindAsync(client, Table);
        await WriteAsync(client, "right");
        await CommitAsync(client, _lastOffset);
        var rows = LastOfEachKey(await Consumer.ReadAllAsync(client, partition));

        // A secondary dates a commit by its arrival.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        _before = new Before(cluster.Now, mark, rows, _lastOffset);
        await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(10));
        await CommitAsync(client, _lastOffset + 1);
        await (((cluster.Plan.Seed + _count++) % 3) switch
        {
            0 => WriteAsync(client, "nonsense"),
            1 => new AdminClient(client).DeleteRecordsAsync(partition, _lastOffset + 1),
            _ => cluster.Operator.InsistAsync($"topics alter {Table} --config cleanup.policy=delete --config retention.ms=1 -c {primary}"),
        });
        client.Process.Kill();
    }

    private static List<Message> LastOfEachKey(Polled log) =>
        [.. log.Messages.GroupBy(m => m.Key, StringComparer.Ordinal).Select(key => key.Last()).OrderBy(m => m.Offset)];

    private static async Task<Partition> FindAsync(KafkaClient client, string topic) =>
        Partition.Of(await client.RetryAsync(() => client.TopicAsync(topic))).First();

    private static Task CommitAsync(KafkaClient client, long offset)
    {
        var commit = new OffsetCommitRequest(Group, -1, "", null, -1, [new(Table, [new(0, offset, -1, "")])]);
        return client.InsistAsync(async () =>
            KafkaException.FirstOf((await client.CallCoordinatorAsync<OffsetCommitResponse>(KafkaClient.GroupKey, Group, commit)).Topics));
    }

    private async Task UndoAsync(Region primary, Before before)
    {
        await cluster.Operator.InsistAsync($"topics restore {Table} --at {TextOf(before.At)} --replace --yes -c {primary}");
        if (_count % 2 == 1)
        {
            // The second undo takes the first back.
            await UndoLastRestoreAsync(primary);
            await UndoLastRestoreAsync(primary);
        }

        var client = ClientAt(primary);
        var partition = await FindAsync(client, Table);
        var rows = LastOfEachKey(await Consumer.ReadAllAsync(client, partition));
        if (!rows.SequenceEqual(before.Rows))
        {
            throw new ViolationException(
                Promise.NothingLost, $"{partition} is restored as [{string.Join(", ", rows)}], and was [{string.Join(", ", before.Rows)}]");
        }

        await ExpectCommittedAsync("its topic's restore");
        await CommitAsync(client, 0);
        await cluster.Operator.InsistAsync($"groups reset {Group} --as-of {TextOf(before.At)} --yes -c {primary}");
        await ExpectCommittedAsync("its reset");
        client.Process.Kill();

        async Task ExpectCommittedAsync(string after)
        {
            if ((await new GroupMember(client, Group, Table).FetchOffsetsAsync([partition]))[0] is var offset && offset != before.Committed)
            {
                throw new ViolationException(Promise.CommittedOffsets, $"after {after}, {Group} has {offset}, not {before.Committed}");
            }
        }
    }

    private async Task UndoLastRestoreAsync(Region primary)
    {
        var rows = (await cluster.Operator.InsistAsync($"topics restore --list -c {primary}")).Split('\n');
        var id = rows.Last(row => row.Contains(Table, StringComparison.Ordinal)).Trim().Split(' ')[0];
        await cluster.Operator.InsistAsync($"topics restore --undo {id} --yes -c {primary}");
    }

    private async Task AuditPaymentsAsync(Region primary, TimeSpan at)
    {
        await cluster.Operator.InsistAsync($"topics restore {Topics.Payments} --at {TextOf(at)} --as {Earlier} --yes -c {primary}");
        var client = ClientAt(primary);
        var restored = await Consumer.ReadAllAsync(client, await FindAsync(client, Earlier));
        ledger.AuditPast(restored with { Partition = topics.PartitionOf(Topics.Payments, restored.Partition.Index) }, at);
        await new AdminClient(client).DeleteTopicAsync(restored.Partition.TopicId);
        client.Process.Kill();
    }

    private async Task AuditWholeAsync(Region primary, TimeSpan at)
    {
        await cluster.Operator.InsistAsync(
            $"topics restore {Topics.Payments} {Topics.Copy} --at {TextOf(at)} --as {Earlier}-* --yes -c {primary}");
        var client = ClientAt(primary);
        var copy = await client.RetryAsync(() => client.TopicAsync($"{Earlier}-{Topics.Payments}"));
        var logs = await Task.WhenAll(Partition.Of(copy).Select(partition => Consumer.ReadAllAsync(client, partition)));
        payments.AuditWhole([.. logs.SelectMany(log => log.Messages)], cluster.Now);
        await new AdminClient(client).DeleteTopicAsync(logs[0].Partition.TopicId);
        await new AdminClient(client).DeleteTopicAsync((await FindAsync(client, $"{Earlier}-{Topics.Copy}")).TopicId);
        client.Process.Kill();
    }

    private async Task WriteAsync(KafkaClient client, string value)
    {
        var (producer, _) = await Producer.InitAsync(client);
        var delivery = await producer.SendAsync(Table, 0, new(-1, "total", $"{value}#{_count}"), new(-1, $"key{_count}", value));
        _lastOffset = delivery.Offset > _lastOffset
            ? delivery.Offset + 1
            : throw new ViolationException(Promise.OneMessagePerOffset, $"{Table} gives offset {delivery.Offset} after {_lastOffset}");
    }

    private string TextOf(TimeSpan at) =>
        (cluster.Test.GetUtcNow() - (cluster.Now - at)).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    private KafkaClient ClientAt(Region region) => new(cluster, "accountant", new ClientOptions { PinnedTo = region });

    private sealed record Before(TimeSpan At, TimeSpan Mark, List<Message> Rows, long Committed);
}
