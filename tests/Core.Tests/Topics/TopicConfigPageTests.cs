using System.Reflection;
using Baton.Core.Topics;

namespace Baton.Core.Tests.Topics;

/// <summary>The tables of <c>docs/reference/topics.md</c> are <see cref="TopicConfigTable"/>. A failure prints the right table.</summary>
public sealed class TopicConfigPageTests
{
    [Theory]
    [InlineData(true, "| applied config | default | valid values | effect |\n|---|---|---|---|\n")]
    [InlineData(false, "| config without effect | default | valid values |\n|---|---|---|\n")]
    public void The_page_lists_every_config_with_its_default_and_its_valid_values(bool isApplied, string heading)
    {
        using var page = new StreamReader(Assembly.GetExecutingAssembly().GetManifestResourceStream("topics.md")!);
        var table = heading + string.Concat(TopicConfigTable.All.Where(c => c.Effect is not null == isApplied).Select(Row));

        Assert.True($"{page.ReadToEnd().ReplaceLineEndings("\n")}\n".Contains($"{table}\n", StringComparison.Ordinal), $"\n{table}");
    }

    private static string Row(TopicConfig config) =>
        $"| `{config.Name}` | {Default(config)} | {config.Valid} |{(config.Effect is null ? "" : $" {config.Effect} |")}\n";

    private static string Default(TopicConfig config) => config.Name switch
    {
        "retention.ms" => "`Wal:RetainMs`",
        "retention.bytes" => "`Wal:RetainBytes`",
        "file.delete.delay.ms" => "`Wal:RetainRemovedMs`",
        _ => config.Default(TopicDefaults.Standard) switch { "" => "empty", "9223372036854775807" => "2⁶³ − 1", var value => value },
    };
}
