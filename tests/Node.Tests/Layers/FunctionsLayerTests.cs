namespace Baton.Node.Tests.Layers;

public sealed class FunctionsLayerTests
{
    private static readonly string[] Layers = new DesignPage("../../src/Functions/README.md").LayersUnder("Layers");

    private static SourceProject Functions => SourceProject.Named("Functions");

    [Fact]
    public void The_folders_are_the_layers() => Functions.AssertFoldersAre(Layers);

    [Fact]
    public void No_type_references_a_higher_layer() => Functions.AssertNoUpwardReference(Layers);

    [Fact]
    public void Folders_form_no_cycle_at_any_depth() => Functions.AssertNoCycle();
}
