namespace Baton.Node.Tests.Layers;

/// <summary>The folders of Core have cycles, which KnownCycles lists. That list may only shrink.</summary>
public sealed class KnownCycleTests
{
    [Theory]
    [InlineData("Core")]
    public void No_new_dependency_between_folders_lies_on_a_cycle(string project)
    {
        var graph = SourceProject.Named(project).Graph;

        var added = graph.EdgesOnCycles().Except(KnownEdges(project)).ToArray();

        Assert.True(added.Length == 0, $"These dependencies in {project} now lie on a cycle. Cut the new one:\n{graph.Describe(added)}");
    }

    [Theory]
    [InlineData("Core")]
    public void Every_listed_dependency_still_lies_on_a_cycle(string project)
    {
        var gone = KnownEdges(project).Except(SourceProject.Named(project).Graph.EdgesOnCycles()).ToArray();

        Assert.True(gone.Length == 0, $"These no longer lie on a cycle. Delete them from {ListOf(project)}:\n{string.Join('\n', gone)}");
    }

    private static string ListOf(string project) => $"tests/Node.Tests/Layers/KnownCycles/{project}.txt";

    private static IEnumerable<FolderEdge> KnownEdges(string project) =>
        File.ReadLines(Path.Combine(SourceProject.Repository, ListOf(project)))
            .Where(line => line.Length > 0 && !line.StartsWith('#'))
            .Select(line => line.Split(" -> "))
            .SelectMany(sides => sides[1].Split(' ').Select(target => new FolderEdge(sides[0], target)));
}
