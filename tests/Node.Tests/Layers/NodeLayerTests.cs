using Baton.Node.Log;
using Baton.Node.Metadata;
using Baton.Node.Pairs.Protection;
using Baton.Storage.Wal.Journals;

namespace Baton.Node.Tests.Layers;

public sealed class NodeLayerTests
{
    private static readonly string[] Layers = new DesignPage("architecture.md").LayersUnder("A node's layers");

    private static SourceProject Node => SourceProject.Named("Node");

    [Fact]
    public void The_folders_are_the_layers() => Node.AssertFoldersAre(Layers);

    [Fact]
    public void No_type_references_a_higher_layer() => Node.AssertNoUpwardReference(Layers);

    [Fact]
    public void Folders_form_no_cycle_at_any_depth() => Node.AssertNoCycle();

    [Fact]
    public void Only_the_channel_log_appends_to_storage() =>
        Assert.Equal(["Log.ChannelLog"], Node.Types.CallersOf(typeof(JournalledWriter), nameof(JournalledWriter.Append)));

    // The two beside the write policy and the metadata log append what no client waits for: replicated records, and expiries.
    [Fact]
    public void A_clients_records_reach_the_log_only_through_the_write_policy() => Assert.Equal(
        ["Log.Channels.TransactionExpiry", "Log.PChannels.PChannel", "Metadata.MetadataLog", "Pairs.Protection.WritePolicy"],
        Node.Types.CallersOf(typeof(ChannelLog), nameof(ChannelLog.QueueAsync)));

    [Theory]
    [InlineData(nameof(MetadataLog.AppendAsync))]
    [InlineData(nameof(MetadataLog.AppendProducerIdAsync))]
    public void Only_the_coordinators_store_writes_metadata(string method) =>
        Assert.Equal(["Metadata.Store.MetadataStore"], Node.Types.CallersOf(typeof(MetadataLog), method));

    [Fact]
    public void Only_the_write_policy_and_the_coordinators_store_wait_for_secondaries() => Assert.Equal(
        ["Metadata.Store.MetadataStore", "Pairs.Protection.WritePolicy"],
        Node.Types.CallersOf(typeof(SecondaryProgress), nameof(SecondaryProgress.ConfirmAsync)));
}
