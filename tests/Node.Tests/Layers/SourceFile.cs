using System.Text.RegularExpressions;

namespace Baton.Node.Tests.Layers;

/// <summary>The namespaces that a file declares, and the namespaces and types that its using directives name.</summary>
internal sealed partial record SourceFile(Symbol Symbol, string[] Namespaces, string[] Usings)
{
    /// <param name="path">The path within the project.</param>
    /// <param name="text">The file's content.</param>
    public static SourceFile Parse(string path, string text)
    {
        var folder = Path.GetDirectoryName(path)!.Replace(Path.DirectorySeparatorChar, '.');
        var symbol = new Symbol(folder.Length == 0 ? Symbol.Root : folder, Path.GetFileName(path));
        return new SourceFile(symbol, Names(NamespaceDeclaration, text), Names(UsingDirective, text));
    }

    [GeneratedRegex(@"^namespace (?<name>[\w.]+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex NamespaceDeclaration { get; }

    [GeneratedRegex(@"^using (static |\w+ = )?(?<name>[\w.]+)[;<]", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex UsingDirective { get; }

    private static string[] Names(Regex regex, string text) => [.. regex.Matches(text).Select(match => match.Groups["name"].Value)];

    /// <summary>
    /// A reference, written <c>Folder.*</c>, to each folder that the file imports. Constants and crefs leave no other trace, and an unused
    /// directive fails the gate.
    /// </summary>
    public IEnumerable<Reference> Imports(string rootNamespace, IReadOnlyCollection<string> folders)
    {
        foreach (var name in Usings)
        {
            if (Symbol.FolderOf(name, rootNamespace) is { } path)
            {
                // An alias or a static import goes on with the name of a type.
                var folder = folders.Where(f => (path + ".").StartsWith(f + ".", StringComparison.Ordinal)).MaxBy(f => f.Length);
                yield return new Reference(Symbol, new Symbol(folder ?? Symbol.Root, "*"));
            }
        }
    }
}
