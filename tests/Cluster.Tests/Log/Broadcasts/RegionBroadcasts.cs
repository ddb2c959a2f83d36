using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Json;
using Baton.Functions.Log.Broadcasts;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Log.Broadcasts;

/// <summary>A region's broadcasts: their rows in the control plane, and their records in the channels' logs.</summary>
internal static class RegionBroadcasts
{
    public const string Control = "ch1_vcontrol";

    public static BroadcastMessage Drop { get; } =
        new("drop", [Control, "ch1_v1", "ch2_v2"], [new ResourceKey(ResourceDomain.Collection, "orders")], [1, 2, 3]);

    public static Task<Response<BroadcastView>> BroadcastAsync(this Region region, BroadcastMessage message, long? id = null) =>
        region.Client.ControlAsync<BroadcastView>(
            HttpMethod.Post,
            "api/broadcasts",
            new CreateBroadcastRequest(message.Kind, message.VChannels, message.Payload, message.ResourceKeys, id));

    public static async Task<BroadcastTask?> BroadcastRowAsync(this Region region, long id) =>
        (await region.ControlPlane.Service<BroadcastStore>().ReadAsync(id, CancellationToken.None))?.Task;

    public static Task<IReadOnlyList<BroadcastTask>> IncompleteBroadcastsAsync(this Region region) =>
        region.ControlPlane.Service<BroadcastStore>().ListIncompleteAsync(CancellationToken.None);

    /// <summary>Stores the row of a primary's broadcast that has arrived only on the vchannels <paramref name="acked"/>.</summary>
    public static Task AddIncompleteAsync(this Region region, long id, BroadcastMessage message, params string[] acked)
    {
        var acks = acked.ToDictionary(vchannel => vchannel, _ => new BroadcastAck(5, 5, 5), StringComparer.Ordinal);
        var task = new BroadcastTask(id, message, BroadcastState.Replicated, acks, region.Client.Cluster.Clock.Now);
        return region.ControlPlane.Service<BroadcastStore>().AddAsync(task, CancellationToken.None);
    }

    /// <summary>The records of broadcasts and configurations in one channel's log, in its order.</summary>
    public static async Task<List<ReadMessage>> BroadcastRecordsAsync(this Region region, string channel)
    {
        var records = new List<ReadMessage>();
        for (var from = 1L; ;)
        {
            var page = (await region.Client.SendAsync<ReadResponse>($"channels/{channel}/messages?from={from}&max=1000")).Value;
            records.AddRange(page.Messages.Where(m => m.Type is WalRecordType.Broadcast or WalRecordType.AlterReplicateConfig));
            if (page.NextLsn > page.LastLsn || page.NextLsn == from)
            {
                return records;
            }

            from = page.NextLsn;
        }
    }

    /// <summary>The same of all channels without a topic.</summary>
    public static async Task<List<ReadMessage>> BroadcastRecordsAsync(this Region region)
    {
        var channels = (await region.StateAsync()).PChannels.Where(channel => channel.Value.TopicId is null);
        var logs = await Task.WhenAll(channels.Select(channel => region.BroadcastRecordsAsync(channel.Key)));
        return [.. logs.SelectMany(log => log)];
    }

    /// <summary>The vchannel of each record of a broadcast, sorted.</summary>
    public static async Task<string> AppendedAsync(this Region region, long id) =>
        (await region.BroadcastRecordsAsync()).VChannelsOf(id);

    public static string VChannelsOf(this IEnumerable<ReadMessage> records, long id) =>
        string.Join(' ', records.Where(record => record.BroadcastId == id).Select(record => record.VChannel).Order(StringComparer.Ordinal));

    /// <summary>The broadcasts on a vchannel, in the log's order.</summary>
    public static async Task<List<long>> BroadcastIdsAsync(this Region region, string vchannel)
    {
        var records = await region.BroadcastRecordsAsync(VChannels.ChannelOf(vchannel));
        return [.. records.Where(record => record.VChannel == vchannel).Select(record => record.BroadcastId!.Value)];
    }

    /// <summary>Taps the control plane's appends on every node.</summary>
    public static void TapAppends(this Region region, Func<ControlRequest, HttpContext, RequestDelegate, Task> handle)
    {
        foreach (var node in region.Nodes)
        {
            Tap.Intercept(node, "POST /control", async (http, next) =>
            {
                var request = await http.Request.ReadFromJsonAsync<ControlRequest>(BatonJson.Options);
                http.Request.Body.Position = 0;
                await handle(request!, http, next);
            });
        }
    }

    /// <summary>The change that a configuration's record holds.</summary>
    public static AlterReplicateConfig Change(this ReadMessage record) =>
        BinaryData.FromBytes(record.Payload).ToObjectFromJson<AlterReplicateConfigRecord>(BatonJson.Options)!.Message.AlterReplicateConfig!;
}
