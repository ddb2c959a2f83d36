namespace Baton.Node.Tests.Layers;

/// <summary>
/// The rules of a project whose folders are layers. Layers are listed lowest first. A subfolder that is not listed is part of its parent's.
/// </summary>
internal static class LayerRules
{
    public static void AssertFoldersAre(this SourceProject project, string[] layers)
    {
        var found = project.Folders.Select(folder => LayerOf(folder, layers)).Distinct();

        Assert.Equal(layers.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }

    public static void AssertNoUpwardReference(this SourceProject project, string[] layers)
    {
        var upward = project.Graph.Edges.Where(edge => HeightOf(edge.To) > HeightOf(edge.From)).ToArray();

        Assert.True(upward.Length == 0, $"These references point to a higher layer:\n{project.Graph.Describe(upward)}");

        int HeightOf(string folder) => Array.IndexOf(layers, LayerOf(folder, layers));
    }

    public static void AssertNoCycle(this SourceProject project)
    {
        var cyclic = project.Graph.EdgesOnCycles();

        Assert.True(cyclic.Length == 0, $"These dependencies lie on a cycle, the thinnest first:\n{project.Graph.Describe(cyclic)}");
    }

    private static string LayerOf(string folder, string[] layers) =>
        layers.Where(layer => $"{folder}.".StartsWith($"{layer}.", StringComparison.Ordinal)).MaxBy(layer => layer.Length) ?? folder;
}
