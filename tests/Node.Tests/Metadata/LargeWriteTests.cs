using Baton.Core.Metadata;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Metadata;

/// <summary>Writes above 4 MiB, the largest append that the model storage accepts.</summary>
public sealed class LargeWriteTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task Commands_above_4_MiB_are_written_together_and_reach_a_follower()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2);
        var group = new string('g', 60);
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("t", 1, 1), new CreateConsumerGroup(group));
        var note = new string('m', MetadataLimits.MaxNoteLength);

        var written = await CatalogueScene.WriteAsync(
            scene.Leader, [.. Enumerable.Range(1, 1_000).Select(offset => new CommitOffset(group, "t", 0, offset) { Note = note })]);

        Assert.Equal(999, written.LastLsn - written.FirstLsn);
        await scene.EqualAsync();
    }
}
