namespace Baton.Node.Tests.Layers;

/// <summary>An outermost type, or a source file, and its folder within the project. A subfolder is written <c>Replicas.Feed</c>.</summary>
internal sealed record Symbol(string Folder, string Name)
{
    /// <summary>The project's own folder.</summary>
    public const string Root = "(root)";

    /// <summary>The folder of a namespace, or null if the namespace is outside the project.</summary>
    public static string? FolderOf(string name, string rootNamespace)
    {
        if (name == rootNamespace)
        {
            return Root;
        }

        return name.StartsWith(rootNamespace + ".", StringComparison.Ordinal) ? name[(rootNamespace.Length + 1)..] : null;
    }

    public override string ToString() => $"{Folder}.{Name}";
}

internal sealed record Reference(Symbol From, Symbol To)
{
    public override string ToString() => $"{From} -> {To}";
}
