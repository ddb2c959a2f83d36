using System.Text.RegularExpressions;

namespace Baton.Node.Tests.Runtime.Settings;

/// <summary>Finds the settings that the users' pages, the templates or the programs' messages name.</summary>
internal static partial class SettingMentions
{
    private static readonly string[] PageAndTemplateFolders =
        ["docs/start", "docs/use", "docs/operate", "docs/reference", "infra", "deploy", "telemetry"];

    private static readonly string[] RootPages = ["README.md", "CHANGELOG.md", "SECURITY.md"];

    private static readonly string[] Programs = ["Core", "Storage", "Edge", "Node", "Gateway", "Functions", "Cli"];

    // A literal that holds only a name reads or validates the setting, and so is no message.
    [GeneratedRegex("""^\s*//.*|"[\w:]+"(?=[,;)\]])""", RegexOptions.Multiline, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex CommentOrBareName { get; }

    [GeneratedRegex(@"\w+(:\w+)?", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Name { get; }

    public static List<string> Among(IEnumerable<string> settings)
    {
        var pages = PageAndTemplateFolders.SelectMany(folder => FilesIn(folder, "*"))
            .Where(file => Path.GetFileName(file) != "settings.md" && Path.GetExtension(file) != ".png")
            .Concat(RootPages.Select(page => Path.Combine(DocsPage.Root, page)))
            .Select(File.ReadAllText);
        var messages = Programs.SelectMany(program => FilesIn($"src/{program}", "*.cs"))
            .Select(file => CommentOrBareName.Replace(File.ReadAllText(file), ""));
        var names = pages.Concat(messages)
            .SelectMany(text => Name.Matches(text.Replace("__", ":", StringComparison.Ordinal)))
            .Select(match => match.Value);
        return [.. settings.Intersect(names, StringComparer.Ordinal)];
    }

    private static IEnumerable<string> FilesIn(string folder, string pattern) =>
        Directory.EnumerateFiles(Path.Combine(DocsPage.Root, folder), pattern, SearchOption.AllDirectories)
            .Where(file => !Path.GetRelativePath(DocsPage.Root, file).Split(Path.DirectorySeparatorChar).Any(p => p is "bin" or "obj"));
}
