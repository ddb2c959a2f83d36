namespace Baton.Node.Tests.Layers;

public sealed class GatewayLayerTests
{
    private static readonly string[] Layers = new DesignPage("gateway.md").LayersUnder("Layers");

    private static SourceProject Gateway => SourceProject.Named("Gateway");

    [Fact]
    public void The_folders_are_the_layers() => Gateway.AssertFoldersAre(Layers);

    [Fact]
    public void No_type_references_a_higher_layer() => Gateway.AssertNoUpwardReference(Layers);

    [Fact]
    public void Folders_form_no_cycle_at_any_depth() => Gateway.AssertNoCycle();

    [Theory]
    [InlineData("get_Name")]
    [InlineData("get_Version")]
    public void Only_the_table_of_quirks_reads_which_library_a_client_has(string getter)
    {
        var software = Type.GetType("Baton.Gateway.Kafka.Connections.ClientSoftware, Baton.Gateway", throwOnError: true)!;

        var readers = Gateway.Types.CallersOf(software, getter).Except(["Kafka.Connections.ClientSoftware"]);

        Assert.Equal(["Kafka.Connections.ClientQuirks"], readers);
    }
}
