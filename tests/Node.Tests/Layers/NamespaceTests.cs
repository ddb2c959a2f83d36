namespace Baton.Node.Tests.Layers;

public sealed class NamespaceTests
{
    /// <summary>An assembly knows no folders, so the other rules take a type's folder from its namespace.</summary>
    [Theory]
    [InlineData("Core")]
    [InlineData("Functions")]
    [InlineData("Gateway")]
    [InlineData("Node")]
    public void The_namespace_of_every_file_is_its_folder(string name)
    {
        var project = SourceProject.Named(name);

        var misplaced = project.Files
            .Where(file => file.Symbol != new Symbol(Symbol.Root, "Program.cs"))
            .Where(file => file.Namespaces is not [var only] || Symbol.FolderOf(only, project.RootNamespace) != file.Symbol.Folder)
            .Select(file => $"{file.Symbol} declares [{string.Join(", ", file.Namespaces)}]")
            .ToArray();

        Assert.NotEmpty(project.Files);
        Assert.True(misplaced.Length == 0, string.Join('\n', misplaced));
    }
}
