using System.Text.RegularExpressions;

namespace Baton.Core.Tests.Manual;

/// <summary>Every reference to the manual resolves.</summary>
[Tier(Tier.Lint)]
public sealed partial class ManualTests
{
    private static readonly string Docs = Path.Combine(DocsPage.Root, "docs");
    private static readonly string Design = Path.Combine(Docs, "design");

    private static readonly string[] Files = [.. FilesIn(DocsPage.Root)];

    private static readonly Dictionary<string, MarkdownPage> Pages = Files
        .Where(file => Path.GetExtension(file) is ".md")
        .ToDictionary(file => file, file => new MarkdownPage(File.ReadAllText(file)), StringComparer.Ordinal);

    [Fact]
    public void Every_relative_link_has_its_file_and_its_anchor()
    {
        var links = Pages.SelectMany(page => page.Value.Links.Select(link => (File: page.Key, link.Line, link.Target))).ToList();

        Assert.NotEmpty(links);
        AssertNone(links.Where(link => !Resolves(link.File, link.Target)).Select(link => $"{Shown(link.File)}:{link.Line}: {link.Target}"));
    }

    [Fact]
    public void Every_link_in_the_OpenAPI_document_has_its_page_and_its_anchor()
    {
        var file = Path.Combine(Docs, "openapi.yaml");
        var targets = LinkToPage().Matches(File.ReadAllText(file)).Select(link => link.Groups["target"].Value).ToList();

        Assert.NotEmpty(targets);
        AssertNone(targets.Where(target => !Resolves(file, target)));
    }

    [Fact]
    public void Every_page_and_section_that_code_scripts_or_templates_name_exists()
    {
        var mentions = Files.Where(IsSource)
            .SelectMany(file => Mention().Matches(File.ReadAllText(file)).Select(mention => (File: file, Target: TargetOf(mention))))
            .ToList();

        Assert.NotEmpty(mentions);
        AssertNone(mentions.Where(m => !Resolves(m.File, $"/{m.Target}")).Select(m => $"{Shown(m.File)}: {m.Target}"));

        static string TargetOf(Match mention) => mention.Groups["heading"] is { Success: true } heading
            ? $"{mention.Groups["target"].Value}#{MarkdownPage.AnchorOf(heading.Value)}"
            : mention.Groups["target"].Value;
    }

    [Fact]
    public void The_two_indexes_list_every_page()
    {
        string[] indexes = [Path.Combine(Docs, "README.md"), Path.Combine(Design, "README.md")];
        var listed = indexes.SelectMany(index => Pages[index].Links.Select(link => Locate(index, link.Target).File).Append(index));

        AssertNone(PagesIn(Docs).Except(listed, StringComparer.Ordinal).Select(Shown));
    }

    [Theory]
    [InlineData("## 5. Check that it's `baton wal dump <channel>`", "5-check-that-its-baton-wal-dump-channel")]
    [InlineData("## Nodes before 0.4.0", "nodes-before-040")]
    [InlineData("## A [link](x.md) & *force_update*", "a-link--force_update")]
    [InlineData("# Limits\n## Limits\n### Limits", "limits limits-1 limits-2")]
    [InlineData("```\n# a comment\n```\n# Größe", "größe")]
    public void Anchors_follow_GitHubs_rules(string text, string anchors) =>
        Assert.Equal(anchors.Split(' '), new MarkdownPage(text).Anchors.Order(StringComparer.Ordinal), StringComparer.Ordinal);

    [Fact]
    public void Links_count_in_tables_images_and_across_lines_but_not_in_code_or_to_other_sites()
    {
        var page = new MarkdownPage("| a |\n|---|\n| [x](a.md#b) |\n\n![x](c.png) [x\ny](#d) `[x](e.md)` [x](https://example.com/f.md)");

        Assert.Equal(["a.md#b", "c.png", "#d"], page.Links.Select(link => link.Target), StringComparer.Ordinal);
    }

    private static bool Resolves(string from, string target) => Locate(from, target) switch
    {
        (var file, { } anchor) when Pages.TryGetValue(file, out var page) => page.Anchors.Contains(anchor),
        (var file, _) => Path.Exists(file),
    };

    private static (string File, string? Anchor) Locate(string from, string target)
    {
        var parts = Uri.UnescapeDataString(target).Split('#', 2);
        var folder = target.StartsWith('/') ? DocsPage.Root : Path.GetDirectoryName(from);
        return (parts[0].Length == 0 ? from : Path.GetFullPath(Path.Join(folder, parts[0])), parts.ElementAtOrDefault(1));
    }

    private static IEnumerable<string> PagesIn(string folder) =>
        Pages.Keys.Where(file => file.StartsWith(folder + Path.DirectorySeparatorChar, StringComparison.Ordinal));

    // Not `git ls-files`: the tests also run in an exported tree.
    private static IEnumerable<string> FilesIn(string folder) =>
        Directory.EnumerateFiles(folder).Concat(Directory.EnumerateDirectories(folder).Where(IsCheckedIn).SelectMany(FilesIn));

    private static bool IsCheckedIn(string folder) => Path.GetFileName(folder) switch
    {
        ".ci" or ".github" => true,
        "bin" or "obj" or "node_modules" or "TestResults" or "BenchmarkDotNet.Artifacts" or ['.', ..] => false,
        _ => true,
    };

    private static bool IsSource(string file) =>
        Path.GetExtension(file) is ".cs" or ".csproj" or ".props" or ".targets" or ".bicep" or ".json" or ".yaml" or ".yml" or ".sh"
            or ".js" or ".cjs" or ".html" or "";

    private static string Shown(string file) => Path.GetRelativePath(DocsPage.Root, file);

    private static void AssertNone(IEnumerable<string> wrong)
    {
        var lines = string.Join('\n', wrong);
        Assert.True(lines.Length == 0, $"Missing:\n{lines}");
    }

    [GeneratedRegex(@"\]\((?<target>[^):]+\.md(#[^)]+)?)\)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex LinkToPage();

    // A page's path from the root, followed by an anchor, by a heading in quotes as comments give it, or by neither.
    [GeneratedRegex(
        """(?<!://\S*)\b(?<target>(docs/[\w/-]+|CHANGELOG)\.md(#[\w-]+)?)((, | \()"(?<heading>[A-Z][\w .-]*)")?""",
        RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Mention();
}
