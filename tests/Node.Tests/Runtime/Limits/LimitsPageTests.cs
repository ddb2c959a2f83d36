using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;

namespace Baton.Node.Tests.Runtime.Limits;

/// <summary>docs/reference/limits.md says what the code does.</summary>
public sealed partial class LimitsPageTests
{
    private const RegexOptions Plain = RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant;

    // From the source, because some limits are made of a setting at run time.
    [Fact]
    public async Task The_page_names_every_limit_and_no_other()
    {
        var declared = Directory.GetDirectories(Path.Combine(DocsPage.Root, "src")).SelectMany(Directory.GetDirectories)
            .Where(folder => Path.GetFileName(folder) is not ("bin" or "obj" or "Azurite"))
            .SelectMany(folder => Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories))
            .SelectMany(file => Declaration().Matches(File.ReadAllText(file)))
            .Select(m => m.Groups["name"].Value)
            .ToList();
        var listed = (await ReadPageAsync()).Keys;

        Assert.Empty(declared.Except(listed, StringComparer.Ordinal));
        Assert.Empty(listed.Except(declared, StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_page_has_the_value_of_every_fixed_limit()
    {
        Assembly[] assemblies = [typeof(Limit).Assembly, typeof(LimitMonitor).Assembly, typeof(NodeApplication).Assembly];
        var limits = assemblies.SelectMany(a => a.GetTypes())
            .SelectMany(t => t.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(f => f.FieldType == typeof(Limit))
            .Select(f => (Limit)f.GetValue(null)!)
            .ToList();
        var page = await ReadPageAsync();

        Assert.Contains(Caps.Channels, limits);
        Every.Item(limits, limit => Assert.Equal(limit.Max, page[limit.Name]));
    }

    [Fact]
    public async Task Every_limit_has_its_consequence_and_its_remedy()
    {
        var rows = (await DocsPage.ReadAsync("reference/limits.md")).Split('\n').Where(line => Row().IsMatch(line)).ToList();

        Assert.NotEmpty(rows);
        Every.Item(rows, row => Assert.Equal(4, row.Split('|').Count(cell => !string.IsNullOrWhiteSpace(cell))));
    }

    private static async Task<Dictionary<string, long>> ReadPageAsync() =>
        Row().Matches(await DocsPage.ReadAsync("reference/limits.md"))
            .ToDictionary(m => m.Groups["name"].Value, ValueOf, StringComparer.Ordinal);

    private static long ValueOf(Match row) =>
        long.Parse(row.Groups["number"].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture)
        * row.Groups["unit"].Value switch { "KiB" => 1024, "MiB" => 1024 * 1024, _ => 1 };

    [GeneratedRegex(@"^\| `(?<name>[a-z_]+)` \| (?<number>[0-9,]+) (?<unit>[KM]iB)?", Plain, 60_000)]
    private static partial Regex Row();

    // Limit Name = new("name", …), as a field, property or method; or new Limit("name", …).
    [GeneratedRegex("""( Limit \w+( \{ get; \}|\([^)]*\))? =>?\s+new|new Limit)\(\s*"(?<name>[a-z_]+)",""", Plain, 60_000)]
    private static partial Regex Declaration();
}
