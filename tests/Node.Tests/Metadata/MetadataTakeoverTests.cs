using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Metadata;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Metadata;

public sealed class MetadataTakeoverTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_leader_reads_neither_snapshot_nor_segment_unless_its_replica_is_distrusted(bool isTrusted)
    {
        var calls = new MetadataCalls();
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var successor = await scene.AddConfiguredAsync("n2", b => b.Services.AddSingleton<ILogInterceptor>(calls));
        await scene.KnownByAllAsync();
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(2));
        await CreateAsync(scene.Leader, 0);
        await MetadataOf(scene.Leader)!.Snapshots.WriteAsync(default);
        var written = await CreateAsync(scene.Leader, 1);
        await scene.EqualAsync();
        if (!isTrusted)
        {
            successor.Services.GetRequiredService<MetadataCopy>().Distrust();
        }

        calls.Done.Clear();
        await scene.LoseAsync("n1");
        await Eventually.HoldsAsync(() => MetadataOf(successor) is not null, "the successor leads");

        Assert.Equal(!isTrusted, calls.Done.Any(c => c is { Kind: LogCallKind.Read, IsSegment: false }));
        Assert.Equal(written.LastLsn, (await CreateAsync(successor, 1)).LastLsn);
        await CreateAsync(successor, 2);
        var added = await scene.AddAsync("n3");
        await scene.EqualAsync();
        Assert.Equal(3, added.Services.GetRequiredService<MetadataCopy>().State.Groups.Count);
    }

    private static LedChannel? MetadataOf(TestNode node) => node.Services.GetRequiredService<ChannelTable>().Find(MetadataChannel.Name);

    private static Task<MetadataAppend> CreateAsync(TestNode leader, int n) =>
        leader.Coordinator().StoreAsync([new CreateConsumerGroup($"g{n:000}")], new ProducerStamp($"p{n:000}", 1));
}
