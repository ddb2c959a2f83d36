using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;
using Baton.Functions.Pairs;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Pairs.Configuration;

/// <summary>Two regions that replicate the channels ch1 and ch2. At first <c>a</c> is the primary.</summary>
internal sealed class ChannelPair(TestCluster cluster)
{
    /// <summary>The vchannels that <see cref="StallAsync"/> leaves without its broadcast.</summary>
    public const string Missing = "ch2_v1 ch2_v2";

    // With one record in each request, a transaction can arrive without its commit.
    private static readonly ClusterPlan Plan = CrashPoint.Plan with { Settings = ["Cdc:MaxRecords=1", "Cdc:RetryMaxDelayMs=200"] };

    private readonly List<Tap> _stalls = [];

    public TestCluster Cluster => cluster;

    public Region Primary { get; private set; } = cluster.A;

    public Region Secondary { get; private set; } = cluster.B;

    public static Task RunAsync(Func<ChannelPair, Task> test) => TestCluster.RunAsync(Plan, async cluster =>
    {
        await Task.WhenAll(cluster.Regions.Select(TwoChannels.CreateAsync));
        var pair = new ChannelPair(cluster);
        await pair.AttachAsync();
        await test(pair);
    });

    /// <summary>Stops replication in the middle of a broadcast and of a transaction on ch1. Returns the broadcast's id.</summary>
    public async Task<long> StallAsync()
    {
        var node = Secondary.Nodes[0];
        _stalls.Add(Tap.Reject(node, "POST /channels/ch2/replicate", StatusCodes.Status503ServiceUnavailable));
        _stalls.Add(Tap.Intercept(node, "POST /channels/ch1/replicate", async (http, next) =>
        {
            var request = await http.Request.ReadFromJsonAsync<ReplicateRequest>(BatonJson.Options);
            http.Request.Body.Position = 0;
            await (request!.Records is [{ Type: WalRecordType.TxnCommit }] ? Results.StatusCode(503).ExecuteAsync(http) : next(http));
        }));

        var message = RegionBroadcasts.Drop with { VChannels = [RegionBroadcasts.Control, .. Missing.Split(' ')] };
        var id = (await Primary.BroadcastAsync(message)).Value.BroadcastId;
        await Primary.UntilSucceededAsync($"broadcast-{id}");
        Assert.Equal(200, await Primary.Client.CommitAsync("ch1", await Primary.Client.BeginAsync("ch1", "torn")));
        await cluster.EventuallyAsync(
            "the secondary has half of both",
            async () => (await StatusAsync("ch1")).OpenTransactions.Count == 1 && await Secondary.BroadcastRowAsync(id) is not null);
        return id;
    }

    /// <summary>Of a channel of the secondary.</summary>
    public async Task<ChannelStatus> StatusAsync(string channel) =>
        (await Secondary.Client.CallAsync<ChannelStatus>(Secondary.Nodes[0].Host, $"channels/{channel}/status")).Value;

    /// <summary>After a promotion: makes the former primary the secondary, once it knows that it was superseded.</summary>
    public async Task ReverseAsync()
    {
        _stalls.ForEach(tap => tap.Remove());
        _stalls.Clear();
        await Primary.UntilStoredAsync("is superseded", stored => stored.Superseded is not null);
        var tasks = Primary.ControlPlane.Service<CdcTaskStore>();
        await cluster.EventuallyAsync(
            $"no task of {Primary} runs", async () => (await tasks.ListAsync(default)).All(row => row.Task.State != CdcTaskState.Running));
        (Primary, Secondary) = (Secondary, Primary);
        await AttachAsync();
    }

    private async Task AttachAsync()
    {
        var clusters = cluster.Regions.Select(r => new ReplicateCluster(r.Id, $"{r.ControlPlaneUrl}", ["ch1", "ch2"], r.ReplicationSecret));
        var configuration = new ReplicateConfiguration([.. clusters], new ReplicateTopology([new(Primary.Id, Secondary.Id)]));
        await Secondary.ApplyAsync(new(configuration));
        await Primary.UntilSucceededAsync(await Primary.BeginUpdateAsync(new(configuration)));
        var id = (await Primary.StoredAsync()).OwnBroadcastId!.Value;
        await cluster.EventuallyAsync(
            $"{Secondary} has the configuration of {Primary}",
            async () => await Secondary.BroadcastRowAsync(id) is { State: BroadcastState.Tombstone });
    }
}
