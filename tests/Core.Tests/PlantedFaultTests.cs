namespace Baton.Core.Tests;

/// <summary>The faults in <c>tests/PlantedFaults</c> run only at night. This fails at once when their code or test changes.</summary>
public sealed class PlantedFaultTests
{
    private static readonly string[] Faults = Directory.GetFiles(Path.Combine(DocsPage.Root, "tests", "PlantedFaults", "faults"));

    // With the edits so far, in the runner's order: one fault may remove or repeat the text that another looks for.
    private readonly Dictionary<string, string> _sources = new(StringComparer.Ordinal);

    [Fact]
    public void Every_planted_fault_applies_exactly_once_behind_its_own_switch()
    {
        Assert.NotEmpty(Faults);
        Every.Item(Faults.Order(StringComparer.Ordinal), Apply);
    }

    [Fact]
    public void Every_planted_fault_names_one_test_that_exists() => Every.Item(Faults, fault =>
    {
        var name = Path.GetFileNameWithoutExtension(fault);
        var lines = File.ReadLines(fault).Where(line => line.StartsWith("test: ", StringComparison.Ordinal)).ToList();

        Assert.True(
            lines is [var only] && only.Split(' ', '.', '(') is [_, var project, var type, var method, ..] && Exists(project, type, method),
            $"The fault {name} must name one test that exists. To find one: node tests/PlantedFaults/run.cjs --search {name}");
    });

    // By the source, since the other test projects need not be built.
    private static bool Exists(string project, string type, string method) =>
        Directory.EnumerateFiles(Path.Combine(DocsPage.Root, "tests", $"{project}.Tests"), $"{type}.*cs", SearchOption.AllDirectories)
            .Any(file => File.ReadAllText(file).Contains($" {method}(", StringComparison.Ordinal));

    private void Apply(string fault)
    {
        var (name, files) = (Path.GetFileNameWithoutExtension(fault), File.ReadAllText(fault).ReplaceLineEndings("\n").Split("\nfile: "));
        Assert.NotEmpty(files[1..]);
        foreach (var edits in files[1..].Select(file => file.Split("\nfind: ")))
        {
            Every.Item(edits[1..], edit => Edit(name, edits[0].Trim(), edit.Split('\n')));
        }
    }

    private void Edit(string name, string path, string[] lines)
    {
        var find = lines[0];
        var values = lines[1..].Select(line => line.Split(": ", 2)).ToLookup(line => line[0], line => line[^1], StringComparer.Ordinal);
        var code = string.Join(' ', [.. values["prepend"], .. values["replace"].DefaultIfEmpty(find), .. values["append"]]);
        var parts = (_sources.GetValueOrDefault(path) ?? File.ReadAllText(Path.Combine(DocsPage.Root, path))).Split(find);

        Assert.True(parts.Length == 2, $"Update the fault {name}. {path} has this {parts.Length - 1} times: {find}");
        Assert.Contains($"Planted.Is(\"{name}\")", code, StringComparison.Ordinal);
        _sources[path] = string.Join(code, parts);
    }
}
