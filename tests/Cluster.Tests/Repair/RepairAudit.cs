using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Repair;
using Baton.Core.Runtime.Json;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Repair.DamageScene;

namespace Baton.Cluster.Tests.Repair;

/// <summary>
/// Repairs a scene's cluster, and checks that it has lost only the records and commits that the repair has named. A pair must lose none.
/// No definition may change, no offset or producer id may be given out twice, and the cluster must serve, also after another crash.
/// </summary>
internal sealed class RepairAudit(TestCluster cluster, DamageScene scene, bool atSecondary = false)
{
    private readonly KafkaClient _client = new(cluster, "after", new ClientOptions());
    private readonly Dictionary<string, List<Message>> _read = new(StringComparer.Ordinal);
    private RepairView _repair = null!;

    private string Damaged => atSecondary ? "b" : "a";

    private bool MayLackCommands => !scene.IsPair && RepairOf(MetadataChannel.Name)?.LosesRecords() == true;

    /// <summary>Returns what the repair has reported.</summary>
    public async Task<RepairView> RunAsync()
    {
        var result = await cluster.Operator.RunAsync($"repair --yes --json -c {Damaged}");
        Assert.True(result.Succeeded, $"The repair has failed: {result.Output}");
        _repair = JsonSerializer.Deserialize<RepairView>(result.Printed, BatonJson.Options)!;

        await CheckDefinitionsAsync();
        await CheckRestoreWindowAsync();
        await CheckNewTransactionAsync();
        foreach (var topic in scene.Readable.Keys)
        {
            await CheckMessagesAsync(topic);
        }

        await CheckCommitsAsync();
        await CheckNextLeadersAsync();
        await CheckSecondaryAsync();
        await cluster.ExpectAsync($"repair --dry-run -c {Damaged}", 0, "No channel needs a repair.");
        return _repair;
    }

    private ChannelRepair? RepairOf(string channel) =>
        atSecondary ? null : _repair.Channels.SingleOrDefault(repair => repair.Channel == channel);

    private async Task CheckDefinitionsAsync()
    {
        await new AdminClient(_client).CreateTopicAsync("new", 1);
        _client.ForgetMetadata();
        Assert.Equal(scene.Defined, Definitions.Of(cluster.A).Where(line => !line.StartsWith("new ", StringComparison.Ordinal)));
    }

    // Only damage to the metadata's own segments may take the history of that time.
    private async Task CheckRestoreWindowAsync()
    {
        var mayLackHistory = RepairOf(MetadataChannel.Name)?.Damage.Any(place =>
            place.StartsWith(MetadataChannel.Name, StringComparison.Ordinal) && place.Contains(".seg", StringComparison.Ordinal));
        var reset = await cluster.Operator.RunAsync($"groups reset {Group} --as-of {scene.Mark.At} --dry-run -c a");
        var restore = await cluster.Operator.RunAsync($"topics restore {Orders} --at {scene.Mark.At} --as copy --dry-run -c a");
        Every.Item([reset, restore], result => Assert.True(
            result.Succeeded || (mayLackHistory == true && result.Output.Contains("lost to damage", StringComparison.Ordinal)),
            $"The restore window has ended: {result.Output}"));
        if (reset.Succeeded && RepairOf(ChannelOf(Orders))?.LosesRecords() != true)
        {
            Assert.Matches($@"{Orders} +0 +\S+ +{scene.Mark.Offset}\b", reset.Output);
        }
    }

    private async Task CheckSecondaryAsync()
    {
        if (scene.IsPair)
        {
            await cluster.ExpectEventuallyAsync("verify a b");
            await cluster.ExpectEventuallyAsync("status -c b");
            Assert.Equal(Live(Definitions.Of(cluster.A)), Live(Definitions.Of(cluster.B)));
        }

        static IEnumerable<string> Live(List<string> lines) => lines.Where(line => !line.StartsWith("deleted ", StringComparison.Ordinal));
    }

    // This also aborts the scene's open transaction.
    private async Task CheckNewTransactionAsync()
    {
        var (producer, id) = await Producer.InitAsync(_client, TransactionalId);
        Assert.True(scene.ProducerIds.TrueForAll(old => old.Id != id.Id || old.Epoch < id.Epoch), $"{id} is given out again.");
        var transaction = new TransactionalProducer(_client, TransactionalId, producer, id);
        await transaction.AddPartitionsAsync(new TopicPartitions("new", [0]));
        await transaction.SendAsync("new", 0, new Message(-1, "key", "committed"));
        await transaction.EndAsync(commits: true);
        Assert.Equal("committed", Assert.Single(await ReadAsync("new", end: 1)).Value);
    }

    private async Task CheckMessagesAsync(string topic)
    {
        var (producer, id) = await Producer.InitAsync(_client);
        Assert.True(scene.ProducerIds.TrueForAll(old => old.Id != id.Id), $"{id} is given out again.");
        var next = (await producer.SendAsync(topic, 0, new Message(-1, "next", "next"))).Offset;
        Assert.True(next > scene.LastOffsets[topic], $"Offset {next} of {topic} is given out again.");

        var read = await ReadAsync(topic, next + 1);
        _read[topic] = read;
        Assert.Equal(new Message(next, "next", "next"), read[^1]);
        var missing = scene.Readable[topic].Except(read).Select(m => m.Offset).Where(offset => !IsNamed(topic, offset + 1)).ToList();
        Assert.True(missing.Count == 0, $"Offsets {string.Join(", ", missing)} of {topic} are lost silently.");
        var exposed = read.Where(message => scene.Hidden.Contains(message.Value)).Select(message => message.Offset).ToList();
        Assert.True(exposed.Count == 0, $"Offsets {string.Join(", ", exposed)} of {topic} were deleted or not committed, and are read.");
    }

    private async Task CheckCommitsAsync()
    {
        foreach (var (group, offset) in scene.Commits)
        {
            var member = new GroupMember(_client, group, Orders);
            var found = (await member.FetchCommitsAsync([0]))[0].Offset;
            var expected = AfterGap(offset);
            Assert.True(found == expected || (MayLackCommands && found < expected), $"Group {group} has offset {found}, not {expected}.");
            await _client.InsistAsync(() => member.CommitAsync(0, offset + 1));

            // It may also move over a marker before a gap, but over no message.
            var moved = (await member.FetchCommitsAsync([0]))[0].Offset;
            var least = AfterGap(offset + 1);
            Assert.InRange(moved, least, _read[Orders].Select(message => message.Offset).FirstOrDefault(next => next >= least, least));
        }
    }

    // OffsetFetch moves an offset inside a gap of the repair to the gap's end.
    private long AfterGap(long offset)
    {
        var repair = RepairOf(ChannelOf(Orders));
        LsnRange?[] gaps = [.. repair?.Lost ?? [], repair?.Skipped];
        return gaps.Aggregate(offset, (next, gap) => next + 1 >= gap?.FirstLsn && next < gap.LastLsn ? gap.LastLsn : next);
    }

    private async Task CheckNextLeadersAsync()
    {
        foreach (var node in cluster.A.Nodes)
        {
            node.Kill(TimeSpan.FromSeconds(1));
        }

        foreach (var (topic, before) in _read)
        {
            // Compaction may have gone on.
            var latest = before.Where(m => topic != Compacted || m == before.FindLast(later => later.Key == m.Key));
            var read = await ReadAsync(topic, before[^1].Offset + 1);
            Assert.Empty(latest.Except(read));
            Assert.Empty(read.Except(before));
        }

        await cluster.ExpectEventuallyAsync("status -c a");
    }

    private bool IsNamed(string topic, long lsn)
    {
        var repair = RepairOf(ChannelOf(topic));
        LsnRange?[] named = [.. repair?.Lost ?? [], .. repair?.Aborted ?? [], repair?.Skipped];
        return !scene.IsPair && Array.Exists(named, range => lsn >= range?.FirstLsn && lsn <= range.LastLsn);
    }

    private async Task<List<Message>> ReadAsync(string topic, long end)
    {
        var partition = Partition.Of(await _client.RetryAsync(() => _client.TopicAsync(topic))).Single();
        return (await Consumer.ReadAllAsync(_client, partition, _ => end)).Messages;
    }
}
