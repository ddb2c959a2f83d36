using Baton.Node.Log;
using Baton.Node.Metadata;
using Baton.Node.Pairs.Protection;
using Baton.Storage.Wal.Journals;

namespace Baton.Node.Tests.Layers;

public sealed class NodeLayerTests
{
    /// <summary>The top-level folders of src/Node, lowest first. A folder may use only those before it.</summary>
    internal static readonly string[] Layers =
    [
        "Runtime",
        "Cluster",
        "Log",
        "Readers",
        "Replication",
        "Metadata",
        "Partitions",
        "PChannels",
        "Channels",
        "Replicas",
        "Coordination",
        "Mirror",
        "Repair",
        "Leadership",
        "Hosting",
        "WarmUp",
        Symbol.Root,
    ];

    private static SourceProject Node => SourceProject.Named("Node");

    [Fact]
    public void Every_top_level_folder_is_a_layer()
    {
        var unlisted = Node.Folders.Select(LayerOf).Except(Layers).Order(StringComparer.Ordinal).ToArray();

        Assert.True(unlisted.Length == 0, $"These folders are not in the list of layers: {string.Join(", ", unlisted)}");
    }

    [Fact]
    public void Every_layer_is_a_folder()
    {
        var missing = Layers.Except(Node.Folders.Select(LayerOf)).ToArray();

        Assert.True(missing.Length == 0, $"These layers have no source file: {string.Join(", ", missing)}");
    }

    [Fact]
    public void No_type_references_a_higher_layer()
    {
        var upward = Node.Graph.Edges.Where(IsUpward).ToArray();

        Assert.True(upward.Length == 0, $"These references point to a higher layer:\n{Node.Graph.Describe(upward)}");
    }

    [Fact]
    public void Folders_form_no_cycle_at_any_depth()
    {
        var cyclic = Node.Graph.EdgesOnCycles();

        Assert.True(cyclic.Length == 0, $"These dependencies lie on a cycle, the thinnest first:\n{Node.Graph.Describe(cyclic)}");
    }

    [Fact]
    public void Only_the_channel_log_appends_to_storage() =>
        Assert.Equal(["Log.ChannelLog"], Node.Types.CallersOf(typeof(JournalledWriter), nameof(JournalledWriter.Append)));

    // The two beside the write policy and the metadata log append what no client waits for: replicated records, and expiries.
    [Fact]
    public void A_clients_records_reach_the_log_only_through_the_write_policy() => Assert.Equal(
        ["Channels.TransactionExpiry", "Metadata.MetadataLog", "PChannels.PChannel", "Replication.WritePolicy"],
        Node.Types.CallersOf(typeof(ChannelLog), nameof(ChannelLog.QueueAsync)));

    [Theory]
    [InlineData(nameof(MetadataLog.AppendAsync))]
    [InlineData(nameof(MetadataLog.AppendProducerIdAsync))]
    public void Only_the_coordinators_store_writes_metadata(string method) =>
        Assert.Equal(["Coordination.Store.MetadataStore"], Node.Types.CallersOf(typeof(MetadataLog), method));

    [Fact]
    public void Only_the_write_policy_and_the_coordinators_store_wait_for_secondaries() => Assert.Equal(
        ["Coordination.Store.MetadataStore", "Replication.WritePolicy"],
        Node.Types.CallersOf(typeof(SecondaryProgress), nameof(SecondaryProgress.ConfirmAsync)));

    private static string LayerOf(string folder) => folder.Split('.')[0];

    private static bool IsUpward(FolderEdge edge)
    {
        var from = Array.IndexOf(Layers, LayerOf(edge.From));
        var to = Array.IndexOf(Layers, LayerOf(edge.To));

        // A folder that is no layer fails its own test.
        return from >= 0 && to > from;
    }
}
