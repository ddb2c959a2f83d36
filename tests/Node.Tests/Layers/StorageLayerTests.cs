namespace Baton.Node.Tests.Layers;

public sealed class StorageLayerTests
{
    /// <summary>The folders of src/Storage, lowest first. A folder may use only those before it.</summary>
    internal static readonly string[] Layers =
    [
        "Retries",
        "Tables",
        "Witness",
        Symbol.Root,
        "Cluster",
        "Disks",
        "Wal",
        "Wal.JournalFormats",
        "Wal.Calls",
        "Wal.Segments",
        "Wal.Pages",
        "Wal.Manifests",
        "Wal.JournalReads",
        "Wal.Cache",
        "Wal.Reads",
        "Wal.Writers",
        "Wal.Removals",
        "Wal.Unflushed",
        "Wal.JournalWrites",
        "Wal.Journals",
        "Wal.Upkeep",
        "Wal.Takeover",
        "Wal.Verification",
        "Wal.Repair",
        "Wal.Store",
        "Replicas",
        "Status",
    ];

    private static SourceProject Storage => SourceProject.Named("Storage");

    [Fact]
    public void The_folders_are_the_layers() => Storage.AssertFoldersAre(Layers);

    [Fact]
    public void No_type_references_a_higher_layer() => Storage.AssertNoUpwardReference(Layers);

    [Fact]
    public void Storage_does_not_know_the_metadata_channel() => Every.Item(
        Directory.EnumerateFiles(Path.Combine(SourceProject.Repository, "src", "Storage"), "*.cs", SearchOption.AllDirectories),
        file => Assert.DoesNotMatch(@"Metadata[A-Z]|[a-z]Metadata|_metadata", File.ReadAllText(file)));
}
