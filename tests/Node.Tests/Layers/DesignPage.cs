using System.Text.RegularExpressions;

namespace Baton.Node.Tests.Layers;

/// <summary>A page that draws the code's structure. The tests read their rules from it, so the two cannot disagree.</summary>
/// <param name="path">Relative to docs/design.</param>
internal sealed partial class DesignPage(string path)
{
    private readonly string _text =
        File.ReadAllText(Path.Combine(SourceProject.Repository, "docs", "design", path)).ReplaceLineEndings("\n");

    /// <summary>The paths of the source files that it names.</summary>
    public string[] SourceFiles => [.. SourceFile.Matches(_text).Select(match => match.Groups["path"].Value)];

    [GeneratedRegex(@"^  (?<name>[\w/]+) ", RegexOptions.Multiline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Layer { get; }

    [GeneratedRegex(@"`(?<path>[\w/.]+\.cs)`", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex SourceFile { get; }

    /// <summary>The folders in the first picture under a heading, lowest first, with the project's root.</summary>
    /// <param name="heading">The heading's text.</param>
    /// <param name="rootAbove">The layer below the root; by default the highest.</param>
    public string[] LayersUnder(string heading, string? rootAbove = null)
    {
        var section = _text.Split($"\n## {heading}\n")[1];
        var picture = section.Split("```")[1];
        var drawn = Layer.Matches(picture).Select(match => match.Groups["name"].Value.Replace('/', '.'));
        var layers = drawn.Reverse().ToList();
        layers.Insert(layers.IndexOf(rootAbove ?? layers[^1]) + 1, Symbol.Root);
        return [.. layers];
    }

    /// <summary>The cells of its tables' rows.</summary>
    public IEnumerable<string[]> Rows() =>
        from line in _text.Split('\n')
        where line.StartsWith('|')
        select line[1..].Split('|', StringSplitOptions.TrimEntries);
}
