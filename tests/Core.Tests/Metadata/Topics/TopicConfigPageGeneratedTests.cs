using Baton.Core.Metadata.Topics;

namespace Baton.Core.Tests.Metadata.Topics;

public sealed class TopicConfigPageGeneratedTests
{
    [Theory]
    [InlineData(true, "| applied config | default | valid values | effect |")]
    [InlineData(false, "| config without effect | default | valid values |")]
    public void The_page_lists_every_config_with_its_default_and_its_valid_values(bool isApplied, string header)
    {
        var configs = TopicConfigTable.All.Where(c => c.Effect is not null == isApplied);

        GeneratedFile.CheckTable("docs/reference/topics.md", header, configs.Select(Row));
    }

    private static string Row(TopicConfig config) =>
        $"| `{config.Name}` | {Default(config)} | {config.Valid} |{(config.Effect is null ? "" : $" {config.Effect} |")}";

    private static string Default(TopicConfig config) => config.Default(TopicDefaults.Standard) switch
    {
        _ when config.DefaultSetting is { } setting => $"`{setting}`",
        "" => "empty",
        "9223372036854775807" => "2⁶³ − 1",
        var value => value,
    };
}
