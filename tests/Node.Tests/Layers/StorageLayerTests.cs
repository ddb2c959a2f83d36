namespace Baton.Node.Tests.Layers;

public sealed class StorageLayerTests
{
    private static readonly string[] Layers = new DesignPage("wal.md").LayersUnder("Layers", rootAbove: "Witness");

    private static SourceProject Storage => SourceProject.Named("Storage");

    [Fact]
    public void The_folders_are_the_layers() => Storage.AssertFoldersAre(Layers);

    [Fact]
    public void No_type_references_a_higher_layer() => Storage.AssertNoUpwardReference(Layers);

    [Fact]
    public void Folders_form_no_cycle_at_any_depth() => Storage.AssertNoCycle();

    [Fact]
    public void Storage_does_not_know_the_metadata_channel() => Every.Item(
        Directory.EnumerateFiles(Path.Combine(SourceProject.Repository, "src", "Storage"), "*.cs", SearchOption.AllDirectories),
        file => Assert.DoesNotMatch(@"Metadata[A-Z]|[a-z]Metadata|_metadata", File.ReadAllText(file)));
}
