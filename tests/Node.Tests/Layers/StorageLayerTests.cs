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
    public void The_folders_are_the_layers() =>
        Assert.Equal(Layers.Order(StringComparer.Ordinal), Storage.Folders.Order(StringComparer.Ordinal));

    [Fact]
    public void No_type_references_a_higher_layer()
    {
        var upward = Storage.Graph.Edges.Where(edge => Array.IndexOf(Layers, edge.To) > Array.IndexOf(Layers, edge.From)).ToArray();

        Assert.True(upward.Length == 0, $"These references point to a higher layer:\n{Storage.Graph.Describe(upward)}");
    }

    [Fact]
    public void The_node_names_neither_kind_of_writer() => Assert.All(
        Directory.EnumerateFiles(Path.Combine(SourceProject.Repository, "src", "Node"), "*.cs", SearchOption.AllDirectories),
        file => Assert.DoesNotMatch(@"\b(Journalled|Wal)Writer\b", File.ReadAllText(file)));
}
