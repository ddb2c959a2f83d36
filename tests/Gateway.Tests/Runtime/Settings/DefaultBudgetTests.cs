using Baton.Gateway.Runtime;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Runtime.Settings;

public sealed class DefaultBudgetTests
{
    private const long MiB = 1024 * 1024;

    [Theory]
    [InlineData(20, 8)]
    [InlineData(384, 64)]
    [InlineData(768, 128)]
    [InlineData(1_536, 256)]
    [InlineData(65_536, 256)]
    public void A_budget_is_a_sixth_of_the_heap_within_bounds(long heapMiB, long budgetMiB) =>
        Assert.Equal(budgetMiB * MiB, DefaultBudget.Within(heapMiB * MiB));

    [Fact]
    [RealTime("A child process")]
    public async Task A_gateway_derives_a_budget_from_its_heap_limit_unless_it_is_set()
    {
        // The limit in a container of 1 GiB, the templates' default.
        await using var gateway = GatewayProcess.Start(
            ("DOTNET_GCHeapHardLimit", $"{768 * MiB:X}"), ("Gateway:MaxAnswerBytesInFlight", $"{300 * MiB}"));
        await gateway.ListensAsync();

        await Eventually.HoldsAsync(() => gateway.Output.Any(IsBudgets), "the gateway has logged its budgets");

        Assert.Contains(
            $"MaxRequestBytesInFlight={128 * MiB}, Gateway:MaxAnswerBytesInFlight={300 * MiB}",
            gateway.Output.Single(IsBudgets),
            StringComparison.Ordinal);

        static bool IsBudgets(string line) => line.Contains("Memory budgets", StringComparison.Ordinal);
    }
}
