namespace Baton.Node.Tests.Layers;

public sealed class FolderGraphTests
{
    [Fact]
    public void Only_the_edges_of_a_cycle_are_reported_and_the_thinnest_comes_first()
    {
        var graph = new FolderGraph(
        [
            Between("Entry", "One", "A", "One"),
            Between("A", "One", "A", "Two"),
            Between("A", "One", "A.Sub", "One"),
            Between("A", "Two", "A.Sub", "One"),
            Between("A.Sub", "One", "B", "One"),
            Between("B", "One", "A", "Two"),
            Between("B", "One", "Exit", "One"),
        ]);

        Assert.Equal(
            [
                "A.Sub -> B",
                "    A.Sub.One -> B.One",
                "B -> A",
                "    B.One -> A.Two",
                "A -> A.Sub",
                "    A.One -> A.Sub.One",
                "    A.Two -> A.Sub.One",
            ],
            graph.Describe(graph.EdgesOnCycles()).Split('\n'));
    }

    [Theory]
    [InlineData("using Baton.Node.B;", "B")]
    [InlineData("using Baton.Node.B.Sub;", "B.Sub")]
    [InlineData("using static Baton.Node.B.Subject;", "B")]
    [InlineData("using Alias = Baton.Node.B.Sub.Type<int>;", "B.Sub")]
    [InlineData("using static Baton.Node.Type;", Symbol.Root)]
    public void A_using_directive_is_a_reference_to_its_folder(string directive, string folder)
    {
        var file = SourceFile.Parse(Path.Combine("A", "One.cs"), $"using Baton.Core.B;\n{directive}\n\nnamespace Baton.Node.A;\n");

        Assert.Equal([Between("A", "One.cs", folder, "*")], file.Imports("Baton.Node", ["A", "B", "B.Sub"]));
    }

    private static Reference Between(string fromFolder, string from, string toFolder, string to) =>
        new(new Symbol(fromFolder, from), new Symbol(toFolder, to));
}
