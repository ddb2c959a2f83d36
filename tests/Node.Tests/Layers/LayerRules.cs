namespace Baton.Node.Tests.Layers;

/// <summary>The rules of a project in which each folder is a layer. Layers are listed lowest first.</summary>
internal static class LayerRules
{
    public static void AssertFoldersAre(this SourceProject project, string[] layers) =>
        Assert.Equal(layers.Order(StringComparer.Ordinal), project.Folders.Order(StringComparer.Ordinal));

    public static void AssertNoUpwardReference(this SourceProject project, string[] layers)
    {
        var upward = project.Graph.Edges.Where(edge => Array.IndexOf(layers, edge.To) > Array.IndexOf(layers, edge.From)).ToArray();

        Assert.True(upward.Length == 0, $"These references point to a higher layer:\n{project.Graph.Describe(upward)}");
    }
}
