using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Storage.Wal;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;

namespace Baton.Cluster.Tests.Life;

/// <summary>Damages stored records of which the cluster has another copy, and fails the life on any other damage.</summary>
internal sealed class Damage(TestCluster cluster, Ledger ledger, Topics topics)
{
    private readonly HashSet<(string Region, string Blob)> _planted = [];

    /// <summary>The model of storage loses nothing by itself, so records that a process misses were lost by Baton.</summary>
    public void CheckLogged(VirtualProcess process, Exception logged)
    {
        for (var cause = logged; cause is not null; cause = cause.InnerException)
        {
            if (cause is WalDamagedException damage && !_planted.Contains((process.Region, damage.Segment)))
            {
                var detail = $"{process} has found damage that no event planted: {damage.Message}";
                cluster.Clock.Fail(new ViolationException(Promise.NothingLost, detail));
            }
        }
    }

    /// <summary>Damages an old order, which <c>baton repair</c> must restore. Returns false if none was flushed yet.</summary>
    public async Task<bool> RepairSegmentAsync(Region primary)
    {
        // An earlier event may have left the topic without replicas.
        var channel = await primary.Client.ChannelOfAsync(Topics.Orders);
        if ((await primary.Client.ChannelAsync(channel)).Replicas.Count == 0)
        {
            return false;
        }

        await primary.Client.UntilReplicatedAsync(channel);
        if (!Plant(primary, $"{channel}/", "sensor#"))
        {
            return false;
        }

        // Without --yes, a repair gives up no record.
        await ExpectAsync($"repair {channel} --dry-run -c {primary}", succeeds: false, Promise.HonestStatus);
        await ExpectAsync($"repair {channel} -c {primary}", succeeds: true, Promise.NothingLost);
        await ExpectAsync($"repair {channel} --dry-run -c {primary}", succeeds: true, Promise.NothingLost);
        return true;
    }

    /// <summary>Damages a message of this age in the journal, and stops its leader, which must save it from memory.</summary>
    /// <returns>False if the partition has moved meanwhile, or the journal no longer has the message.</returns>
    public async Task<bool> StopWithDamagedJournalAsync(Region primary, TimeSpan age)
    {
        // No cleanup flushes this topic early.
        var channel = await primary.Client.ChannelOfAsync(Topics.Orders);
        var before = await primary.Client.ChannelAsync(channel);
        var client = new KafkaClient(cluster, "damaged", new ClientOptions { PinnedTo = primary });
        var sent = ledger.Send(client.Name, isIdempotent: false, Topics.Orders, 0);
        var report = ledger.Expect(sent, topics);
        var delivery = await new Producer(client, id: null).SendAsync(sent.Topic, sent.Index, sent.Message);
        report(delivery);
        client.Process.Kill();
        await cluster.AdvanceAsync(age);
        var leader = primary.Client.NodeOf(before.Leader!);
        if ((await primary.Client.ChannelAsync(channel)).Term != before.Term
            || !Plant(primary, $"{JournalFormat.NameOf(leader.Service<NodeJournal>().Current!.Id)}/", sent.Message.Value))
        {
            return false;
        }

        await leader.RestartAsync();
        await CheckStoredAsync(leader, channel, delivery.Offset + 1);
        return true;
    }

    // The successor would serve the message from its replica. A process that has just started must read storage.
    private static async Task CheckStoredAsync(Server restarted, string channel, long lsn)
    {
        try
        {
            Assert.Single(await restarted.Service<WalStore>().ReadAsync(channel, lsn, lsn, CancellationToken.None).ToListAsync());
        }
        catch (WalDamagedException damage)
        {
            throw new ViolationException(Promise.NothingLost, $"{restarted} has stopped without saving a record: {damage.Message}");
        }
    }

    private bool Plant(Region region, string prefix, string text)
    {
        if (region.Storage.DamageLog(prefix, text) is not { } blob)
        {
            return false;
        }

        _planted.Add((region.Id, blob));
        cluster.Log.Write(region.Storage.Host, $"(damaged {text} in {blob})");
        return true;
    }

    private async Task ExpectAsync(string command, bool succeeds, Promise promise)
    {
        var result = await cluster.Operator.RunAsync(command);
        if (result.Succeeded != succeeds)
        {
            throw new ViolationException(promise, $"after planted damage, `baton {command}` exits {result.ExitCode}:\n{result.Output}");
        }
    }
}
