using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Functions.Metadata;
using Baton.Functions.Pairs;
using Baton.Functions.Tests.Harness;
using Baton.Storage.Wal.Store;

namespace Baton.Functions.Tests.Metadata;

/// <summary>Which logs go when their channels are deleted; how one goes is <c>WalDiscardTests</c>' matter.</summary>
public sealed class DeletedLogTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly string[] Channels = ["orders-0", "orders-1"];

    [Fact]
    public async Task The_log_of_a_deleted_channel_goes_after_its_retention_and_the_others_stay()
    {
        await using var plane = await StartAsync(("Wal:RetainDeletedMs", "3600000"));
        await DeleteAsync(plane, "orders-0");
        await SweepAsync(plane);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(59));
        await SweepAsync(plane);
        Assert.Equal(Channels, await LogsAsync(plane));

        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        await SweepAsync(plane);

        Assert.Equal(["orders-1"], await LogsAsync(plane));
    }

    [Fact]
    public async Task What_is_to_be_salvaged_stays_until_that_is_settled()
    {
        await using var plane = await StartAsync(("Wal:RetainDeletedMs", "0"));
        var tasks = plane.Get<CdcTaskStore>();
        var task =
            new CdcTask("orders-0", "a", "x1", "http://a.example:7071", "", 1, 1, 1, 0, CdcTaskState.Superseded, plane.Time.GetUtcNow());
        await tasks.WriteAsync([], [task], default);
        await DeleteAsync(plane, "orders-0");
        await SweepAsync(plane);
        await SweepAsync(plane);
        Assert.Equal(Channels, await LogsAsync(plane));

        await tasks.WriteAsync(await tasks.ListAsync(default), [task with { State = CdcTaskState.Ended }], default);
        await SweepAsync(plane);
        await SweepAsync(plane);

        Assert.Equal(["orders-1"], await LogsAsync(plane));
    }

    [Fact]
    public async Task What_a_configuration_names_stays_whatever_the_state_says()
    {
        await using var plane = await StartAsync(("Wal:RetainDeletedMs", "0"));
        await plane.PutInForceAsync(new Core.Pairs.Configuration.ReplicateConfiguration([Clusters.B with { PChannels = ["orders-0"] }]));
        await plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Channels = s.Channels.Where(c => MetadataChannel.Is(c.Key)).ToDictionary(StringComparer.Ordinal)
            }, default);

        await SweepAsync(plane);
        await SweepAsync(plane);

        Assert.Equal(["orders-0"], await LogsAsync(plane));
    }

    [Fact]
    public async Task A_state_without_metadata_deletes_nothing()
    {
        await using var plane = await StartAsync(("Wal:RetainDeletedMs", "0"));
        var none = new Dictionary<string, ChannelState>(StringComparer.Ordinal);
        await plane.States.UpdateAsync(s => s with { Version = s.Version + 1, Channels = none }, default);

        await SweepAsync(plane);
        await SweepAsync(plane);

        Assert.Equal(Channels, await LogsAsync(plane));
    }

    private async Task<ControlPlane> StartAsync(params (string Name, string Value)[] settings)
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount(), settings);
        await plane.JoinNodesAsync("n1");
        var created = await plane.CallAsync<TopicChannelsCreate>(
            (f, r) => f.RunAsync(r, default), new CreateTopicChannelsRequest(1, [.. Channels.Select(c => new TopicChannel(c, 5))]));
        Assert.Equal(200, created.Status);
        var logs = plane.Get<WalStore>();
        await logs.PrepareAsync(default);
        foreach (var channel in Channels)
        {
            await logs.CreateLogAsync(channel);
        }

        return plane;
    }

    private static async Task DeleteAsync(ControlPlane plane, string channel)
    {
        var deleted =
            await plane.CallAsync<TopicChannelsDelete>(
            (f, r) => f.RunAsync(r, default), new DeleteTopicChannelsRequest(1, [new(channel, 5)]));
        Assert.Equal([channel], deleted.Read<DeletedTopicChannels>().Deleted);
    }

    private static Task SweepAsync(ControlPlane plane) => plane.Get<DeletedLogSweep>().RunAsync(default);

    // Those that have segments.
    private static async Task<IReadOnlyList<string>> LogsAsync(ControlPlane plane)
    {
        var there = new List<string>();
        foreach (var channel in Channels)
        {
            there.AddRange((await plane.Get<WalStore>().ReadManifestAsync(channel, default))!.Segments.Select(_ => channel));
        }

        return there;
    }
}
