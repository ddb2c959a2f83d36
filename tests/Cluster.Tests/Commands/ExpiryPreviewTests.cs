using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>baton topics alter</c> with a change that removes records.</summary>
public sealed class ExpiryPreviewTests
{
    private const string ByAge = "a retention of 30 s expires about 3 of 4 records";

    [Theory]
    [InlineData("retention.ms=30s --dry-run", null, 0, ByAge, false)]
    [InlineData("retention.ms=30s", "y\n", 1, ByAge, false)]
    [ExtraData("retention.ms=30s", "Orders\n", 0, ByAge, true)]
    [ExtraData("retention.ms=30s --yes", "", 0, ByAge, true)]
    [ExtraData("retention.ms=30s", null, 0, ByAge, true)]
    [InlineData("retention.bytes=1", "", 1, "1 B per partition expires about 4 of 4 records", false)]
    [ExtraData("cleanup.policy=compact", "", 1, "compaction keeps only the last", false)]
    [ExtraData("retention.ms=1h", "", 0, "Altered topic Orders.", true)]
    [InlineData("retention.ms=1h --partitions 1 --dry-run", null, 1, "--partitions is 1", false)]
    public Task The_loss_is_shown_and_only_a_terminal_is_asked(string change, string? typed, int exitCode, string shown, bool isAltered) =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.Cluster.ExpectAsync("topics create Orders --partitions 2");
            await s.Cluster.ExpectAsync("topics produce Orders a b -p 0");
            await s.Cluster.ExpectAsync("topics produce Orders c -p 1");
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
            await s.Cluster.ExpectAsync("topics produce Orders d -p 1");
            s.Cluster.Operator.Typed = typed;

            await s.Cluster.ExpectAsync($"topics alter Orders --config {change}", exitCode, shown);

            var topic = await s.Cluster.Operator.RunAsync("topics Orders");
            Assert.Equal(isAltered, topic.Printed.Contains($"{change.Split('=')[0]} = ", StringComparison.Ordinal));
        });
}
