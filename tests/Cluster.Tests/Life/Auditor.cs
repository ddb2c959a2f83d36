using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Reads everything from every cluster while no fault lasts, and compares it with what the applications were told.
/// <para>
/// An audit first waits until each application has made progress. Within eight minutes of the last fault every application must go on, and
/// <c>baton verify</c> must pass. <c>baton status</c> must not say that all is well for 100 s while an application is stuck.
/// </para>
/// </summary>
internal sealed class Auditor(TestCluster cluster, Ledger ledger, Topics topics, Applications applications, Importer importer)
{
    /// <summary>As in Kafka, Metadata responses may be behind a change for a moment.</summary>
    private static readonly TimeSpan MetadataLag = TimeSpan.FromSeconds(30);

    /// <summary>A restore starts the retention again, and a failed cleanup is retried after a minute.</summary>
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private Partition? _bookmarked;

    /// <summary>Returns when every cluster has all that clients were told before the mark.</summary>
    /// <param name="primary">The primary.</param>
    /// <param name="mark">Every application has finished something that began after this time.</param>
    public async Task AuditAsync(Region primary, TimeSpan mark)
    {
        var clients = cluster.Regions.OrderBy(region => region != primary)
            .Select(region => new KafkaClient(cluster, $"auditor.{region}", new ClientOptions { PinnedTo = region })).ToList();
        var began = cluster.Now;

        // The copy first, so that it is a beginning of its input.
        var partitions = (await ListPartitionsAsync(clients[0])).ToLookup(partition => partition.Topic == Topics.Copy);
        Polled[] logs = [.. await AuditLogsAsync(partitions[true]), .. await AuditLogsAsync(partitions[false])];
        var byName = logs.ToDictionary(log => (log.Partition.Topic, log.Partition.Index));
        foreach (var partition in partitions[true])
        {
            CheckCopy(byName[(Topics.Copy, partition.Index)], byName[(Topics.Orders, partition.Index)], mark, began);
        }

        await CheckSeekAsync(clients[0], byName[(Topics.Payments, 0)]);
        await CheckBookmarkAsync(clients[0], byName.GetValueOrDefault((Topics.Kept, 0))?.Partition);
        applications.Copied.RemoveAll(commit => commit.At < began);
        await applications.Payments.AuditAsync(clients[0], logs, began);
        await applications.Commits.AuditAsync(clients[0], mark);
        await importer.AuditAsync(primary, byName);
        await importer.AuditSourceCommitAsync(clients[0]);
        await DeleteRecordsAsync(clients, byName[(Topics.Queue, 0)]);
        clients.ForEach(client => client.Process.Kill());

        Task<Polled[]> AuditLogsAsync(IEnumerable<Partition> some) => Task.WhenAll(some.Select(p => AuditLogAsync(clients, p, mark)));
    }

    private async Task<List<Partition>> ListPartitionsAsync(KafkaClient client)
    {
        var present = (await client.RetryAsync(client.MetadataAsync)).Topics;
        for (var deadline = cluster.Now + MetadataLag; topics.Compare(present) is { } difference;)
        {
            if (cluster.Now > deadline)
            {
                throw new ViolationException(Promise.NothingLost, difference);
            }

            await client.BackOffAsync(new IOException(difference), failures: 5);
            present = (await client.RetryAsync(client.MetadataAsync)).Topics;
        }

        topics.Learn(present);
        return [.. present.Where(Topics.IsInLedger).SelectMany(Partition.Of)];
    }

    /// <summary>Returns the primary's log. It waits for the transactions that are open, and for the secondary.</summary>
    private async Task<Polled> AuditLogAsync(List<KafkaClient> clients, Partition partition, TimeSpan mark)
    {
        var log = await ReadCleanAsync(clients[0], partition, mark, first => first.HighWatermark);
        ledger.Audit(log, mark);
        if (partition.Topic == Topics.Payments)
        {
            ledger.Audit(await HttpClients.ReadAsync(log), mark);
            await HttpClients.AuditSearchAsync(log);
        }

        if (partition.Topic is Topics.Payments or Topics.Copy)
        {
            var consumer = new Consumer(clients[0]) { ReadsUncommitted = true };
            ledger.AuditUncommitted(await consumer.ReadToEndAsync(partition, _ => log.Range.To), mark);
        }

        foreach (var secondary in clients.Skip(1))
        {
            ledger.Audit(await ReadCleanAsync(secondary, partition, mark, _ => log.Messages is [.., var last] ? last.Offset + 1 : 0), mark);
        }

        return log;
    }

    private async Task<Polled> ReadCleanAsync(KafkaClient client, Partition partition, TimeSpan mark, Func<Polled, long>? endOf = null)
    {
        for (var deadline = cluster.Now + CleanupTimeout; ; await cluster.AdvanceAsync(PollInterval))
        {
            var log = await Consumer.ReadAllAsync(client, partition, endOf);
            if (ledger.FindOverdue(log, mark) is not { } overdue)
            {
                return log;
            }

            if (cluster.Now > deadline)
            {
                throw new ViolationException(Promise.NothingExposed, $"{partition} at {log.From} still has {overdue}");
            }
        }
    }

    private void CheckCopy(Polled copy, Polled input, TimeSpan mark, TimeSpan began)
    {
        (copy, input) = (ledger.SinceLastTear(copy, mark), ledger.SinceLastTear(input, mark));
        foreach (var (place, message) in copy.Messages.Index())
        {
            if (input.Messages.ElementAtOrDefault(place) is var original && original.Value != message.Value)
            {
                throw new ViolationException(Promise.OnceInOrder, $"{copy.Partition} has {message} for {original}");
            }
        }

        var committed = applications.Copied
            .Where(c => c.Input.Partition == input.Partition && c.At < began && (c.At > mark || !ledger.MayBeLost(c.At, Topics.Copy)))
            .Max(c => (long?)c.Input.Messages[^1].Offset);
        if (input.Messages.Count(message => message.Offset <= committed) > copy.Messages.Count)
        {
            throw new ViolationException(
                Promise.NothingLost, $"{copy.Partition} lacks {input.Messages[copy.Messages.Count]}, and was committed to {committed}");
        }
    }

    // A consumer that seeks to a time must not pass a message of that time.
    private async Task CheckSeekAsync(KafkaClient client, Polled log)
    {
        var message = log.Messages[cluster.Random.Next(log.Messages.Count)];
        var offset = await client.RetryAsync(async () =>
            await new Consumer(client).OffsetAtAsync(await client.BrokerAsync(0), log.Partition, message.Timestamp!.Value));
        if (offset < 0 || offset > message.Offset)
        {
            throw new ViolationException(Promise.NothingLost, $"a seek in {log.Partition} to the time of {message} ends at {offset}");
        }
    }

    // A committed offset goes and returns with its topic. In another topic of that name it would skip messages.
    private async Task CheckBookmarkAsync(KafkaClient client, Partition? partition)
    {
        const string group = "bookmarks";
        if (partition is not var (id, topic, index))
        {
            _bookmarked = null;
            return;
        }

        var fetched = (await new GroupMember(client, group, topic).FetchCommitsAsync([index]))[0];
        if (Commits.IsNone(fetched, ledger) ? partition == _bookmarked && !ledger.HasLoss : fetched.Metadata != $"{id}")
        {
            throw new ViolationException(Promise.CommittedOffsets, $"{partition} has {fetched}, after a commit for {_bookmarked}");
        }

        var commit = new OffsetCommitRequest(group, -1, "", null, -1, [new(topic, [new(index, 1, -1, $"{id}")])]);
        await client.InsistAsync(async () =>
            KafkaException.FirstOf((await client.CallCoordinatorAsync<OffsetCommitResponse>(KafkaClient.GroupKey, group, commit)).Topics));
        _bookmarked = partition;
    }

    // No RPO covers DeleteRecords, so the secondary gets it before the next fault.
    private async Task DeleteRecordsAsync(List<KafkaClient> clients, Polled queue)
    {
        ledger.DeletedBefore = queue.Messages[queue.Messages.Count / 2].Offset;
        await new AdminClient(clients[0]).DeleteRecordsAsync(queue.Partition, ledger.DeletedBefore);
        await Task.WhenAll(clients.Select(client => ReadCleanAsync(client, queue.Partition, cluster.Now)));
    }
}
