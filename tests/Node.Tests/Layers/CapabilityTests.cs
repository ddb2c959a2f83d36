using System.Globalization;

namespace Baton.Node.Tests.Layers;

/// <summary>The rules of docs/design/capabilities.md.</summary>
public sealed class CapabilityTests
{
    private const string Exceptions = "tests/Node.Tests/Layers/UpwardReferences.txt";

    private static readonly DesignPage Map = new("capabilities.md");

    /// <summary>The map's folders. An interface has no level.</summary>
    private static readonly Dictionary<string, int?> Levels = Map.Rows()
        .Where(row => row[0].All(char.IsAsciiDigit) && row[1].StartsWith('`'))
        .ToDictionary(row => row[1].Trim('`'), row => LevelOf(row[0]), StringComparer.Ordinal);

    public static TheoryData<string> Projects => ["Core", "Node", "Functions", "Gateway", "Cli"];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Every_folder_of_a_project_is_on_the_map(string project)
    {
        var folders = FoldersOf($"src/{project}");

        Assert.Contains("Failover", folders);
        Assert.Empty(folders.Except(Levels.Keys));
    }

    [Theory]
    [MemberData(nameof(Projects))]
    [InlineData("Cluster")]
    public void Every_folder_of_a_test_project_is_on_the_map(string project)
    {
        var row = Map.Rows().SingleOrDefault(row => row[0] == $"`{project}.Tests`");
        var listed = row?[1].Split('`') ?? [];
        var folders = FoldersOf($"tests/{project}.Tests");

        Assert.NotEmpty(folders);
        Assert.Empty(folders.Except([.. Levels.Keys, .. listed, "Harness"]));
    }

    [Fact]
    public void Every_capability_has_its_rules_in_Core() =>
        Assert.Empty(Levels.Where(folder => folder.Value is not null).Select(folder => folder.Key).Except(FoldersOf("src/Core")));

    [Fact]
    public void Core_has_no_upward_reference_but_the_listed_ones()
    {
        var added = string.Join('\n', UpwardReferences().Except(ListedReferences()));

        Assert.True(added.Length == 0, $"The map does not allow these references:\n{added}");
    }

    [Fact]
    public void Every_listed_reference_still_exists()
    {
        var gone = string.Join('\n', ListedReferences().Except(UpwardReferences()));

        Assert.True(gone.Length == 0, $"Delete these from {Exceptions}:\n{gone}");
    }

    private static IEnumerable<string> UpwardReferences()
    {
        var upward = SourceProject.Named("Core").Graph.References.Where(r => !MayUse(r.From.Folder, r.To.Folder));
        var lines = upward.Select(r => $"{r.From.Folder}.{r.From.Name.Split('.')[0]} -> {TopOf(r.To.Folder)}");
        return lines.Distinct().Order(StringComparer.Ordinal);
    }

    private static bool MayUse(string from, string to) =>
        TopOf(from) == "Http" || to == "Http.Messages" || Levels[TopOf(to)] <= Levels[TopOf(from)];

    private static IEnumerable<string> ListedReferences() =>
        File.ReadLines(Path.Combine(SourceProject.Repository, Exceptions)).Where(line => line.Length > 0 && !line.StartsWith('#'));

    private static string TopOf(string folder) => folder.Split('.')[0];

    private static int? LevelOf(string cell) => cell.Length == 0 ? null : int.Parse(cell, CultureInfo.InvariantCulture);

    private static string[] FoldersOf(string project) =>
    [
        .. from folder in new DirectoryInfo(Path.Combine(SourceProject.Repository, project)).EnumerateDirectories()
           where folder.Name is not ("bin" or "obj" or "TestResults") && folder.EnumerateFiles("*.cs", SearchOption.AllDirectories).Any()
           select folder.Name,
    ];
}
