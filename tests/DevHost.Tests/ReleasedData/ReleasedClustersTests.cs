using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Baton.ReleasedData;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// What a released version stored opens whole in this one, and what was under way goes on. Each test is one promise, and says in its
/// comment what of the storage it depends on: whoever replaces a part sees which promises are that part's. The clusters were killed in the
/// middle of things (tests/ReleasedData/README.md), and run on through all of these tests.
/// </summary>
public sealed class ReleasedClustersTests(ReleasedClusters fixture) : IClassFixture<ReleasedClusters>
{
    private const string Partition = "orders-0-g2";
    private static readonly TimeSpan Patience = OneCluster.Patience;

    // Segments and frames of format 1, table WalManifests.
    [Fact, Tier(Tier.Gate)]
    public Task Every_message_is_where_it_was_acknowledged_and_unchanged() =>
        fixture.AssertKeptAsync("messages");

    // Snapshots of format 1 with channel state 2, and the records behind them: of a-ch0 the log has only those.
    [Fact, Tier(Tier.Gate)]
    public async Task A_write_that_is_sent_again_with_its_stamp_is_answered_as_the_first_time_and_appends_nothing()
    {
        var before = await LastLsnsAsync();

        await fixture.AssertKeptAsync("repeats");

        Assert.Equal(before, await LastLsnsAsync());
    }

    // The same.
    [Fact, Tier(Tier.Gate)]
    public Task A_transaction_that_ended_stays_so_and_one_that_nobody_ended_has_expired() =>
        fixture.AssertKeptAsync("transactions");

    // The log of __metadata: its commands and its snapshots.
    [Fact, Tier(Tier.Gate)]
    public Task Topics_groups_and_offsets_are_as_they_were() => fixture.AssertKeptAsync("catalogue");

    // Tables ClusterState, ReplicateConfig and CdcTasks.
    [Fact, Tier(Tier.Gate)]
    public async Task Channels_the_replicate_configuration_its_tasks_and_what_is_to_be_salvaged_are_as_they_were()
    {
        await fixture.AssertKeptAsync("channels");
        await fixture.AssertKeptAsync("configuration");
    }

    // Tables Operations, Timeline and Recovery.
    [Fact, Tier(Tier.Gate)]
    public Task The_timeline_the_promotion_that_is_over_and_the_log_of_recoveries_can_be_read() =>
        fixture.AssertKeptAsync("history");

    // All that a leader takes over.
    [Fact, Tier(Tier.Gate)]
    public async Task Writes_go_on_behind_what_was_there()
    {
        foreach (var channel in fixture.A.Channels.Append(Partition))
        {
            var body = Json(new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes($"behind the old end of {channel}"))]));
            var written = await Exchange.SendAsync(fixture.A, "gateway", HttpMethod.Post, $"channels/{channel}/messages", body);

            Assert.True(written.Status == 200, written.Text);
            Assert.True((long)written.Body!["firstLsn"]! > (long)fixture.Manifest.Facts[$"last LSN of {channel}"]);
        }

        var commands = Json(new MetadataCommandsRequest([new CommitOffset("idle", "orders", 0, 5)]));
        Assert.Equal(200, (await Exchange.SendAsync(fixture.A, "gateway", HttpMethod.Post, "metadata/commands", commands)).Status);
    }

    // Table CdcTasks, the position that the secondary's channels keep of their source, and its replication secret.
    [Fact, Tier(Tier.Gate)]
    public async Task The_secondary_gets_what_it_lacked_when_everything_was_killed()
    {
        await UntilAsync("b has the message", async () => (await TextsAsync(fixture.B, "b-ch0")).Contains("not on b yet"));

        var there = await TextsAsync(fixture.B, "b-ch0");
        Assert.Single(there, "not on b yet");
        Assert.Single(there, "to a-ch0 as primary of b");
    }

    // The files under Replicas:Folder, table Recovery.
    [Fact, Tier(Tier.Gate)]
    public async Task Replicas_come_in_sync_beside_the_files_of_the_release()
    {
        await UntilAsync(
            "every copy is in sync",
            async () => (await fixture.A.Client.TopologyAsync(CancellationToken.None)).PChannels.All(
                c => c.Replicas is [{ State: ReplicaProgress.InSync, Following: FollowState.Following }]));

        Assert.True(await fixture.AnyReplicaHoldsAsync("a-ch0", 27));
    }

    // Table Operations. Whether the engine still has their instances does not matter: a lost attempt is followed by another.
    [Fact, Tier(Tier.Gate)]
    public async Task A_move_and_a_rebalance_that_were_under_way_end_however_long_everything_was_down()
    {
        Assert.Equal(["move", "rebalance"], fixture.Manifest.UnderWay.Select(id => id.Split('-')[0]));
        foreach (var id in fixture.Manifest.UnderWay)
        {
            var operation = await EndedAsync(id);

            // Nodes that have not joined again when something is asked of them are failed over, and a failover wins over a move.
            var overtaken = operation is { Kind: "move", Error.Code: nameof(ApiErrorCode.Conflict) };
            Assert.True(operation.Status == OperationStatus.Succeeded || overtaken, $"{id}: {operation.Error?.Detail}");
        }

        var again = (await fixture.A.Client.MoveAsync("a-ch1", fixture.A.NodeId(1), CancellationToken.None)).Value;
        Assert.Equal(OperationStatus.Succeeded, (await EndedAsync(again.OperationId)).Status);
    }

    // Table BroadcastTasks.
    [Fact, Tier(Tier.Gate)]
    public async Task A_broadcast_that_was_half_delivered_is_completed_once_on_every_channel_and_on_the_secondary()
    {
        var id = (long)fixture.Manifest.Facts["half-delivered broadcast"];
        (LocalCluster Cluster, string Channel)[] channels =
            [(fixture.A, "a-ch0"), (fixture.A, "a-ch1"), (fixture.B, "b-ch0"), (fixture.B, "b-ch1")];
        foreach (var (cluster, channel) in channels)
        {
            async Task<int> CopiesAsync() => (await Exchange.ReadAsync(cluster, channel)).Messages.Count(m => m.BroadcastId == id);
            await UntilAsync($"{channel} has the broadcast", async () => await CopiesAsync() > 0);
            Assert.Equal((channel, 1), (channel, await CopiesAsync()));
        }

        await UntilAsync(
            "nothing of it is pending",
            async () => (await fixture.A.Client.BroadcastAsync(id, CancellationToken.None)).Value.State == BroadcastState.Tombstone);
    }

    private static Task UntilAsync(string what, Func<Task<bool>> holds) =>
        ClusterClient.UntilAsync(what, holds, Patience, CancellationToken.None);

    private static JsonNode? Json<T>(T body) => JsonSerializer.SerializeToNode(body, BatonJson.Options);

    private static async Task<IReadOnlyList<string>> TextsAsync(LocalCluster cluster, string channel) =>
        [.. (await Exchange.ReadAsync(cluster, channel)).Messages.Select(m => Encoding.UTF8.GetString(m.Payload))];

    private Task<Operation> EndedAsync(string id) => fixture.A.Client.OperationEndedAsync(id, Patience, CancellationToken.None);

    private async Task<IReadOnlyList<long>> LastLsnsAsync() =>
        await Task.WhenAll(fixture.A.Channels.Append(Partition).Select(LastLsnAsync));

    private async Task<long> LastLsnAsync(string channel) => (await fixture.A.Client.StatusAsync(channel, CancellationToken.None)).LastLsn;
}
