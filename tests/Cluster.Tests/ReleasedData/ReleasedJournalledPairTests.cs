using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.ReleasedData;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>Work continues on the pair of a4d97aa0, whose primary is a. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedJournalledPairTests
{
    private const string Shipping = "shipping";
    private const string Invoices = "invoices-0";

    private static readonly Release Data = new("a4d97aa0", PortOfA: 21_448, PortOfB: 21_450) { Settings = Release.KeepsRestoreWindow };
    private static readonly string[] Outputs = ["ledger-0", "payments-0", "payments-1"];

    [Fact]
    public Task The_metadata_of_the_journal_is_whole_and_its_open_transaction_is_aborted() => Data.RunAsync(async clusters =>
    {
        await clusters.AssertResponsesAsync("metadata");

        await clusters.A.TransactAsync("clerk", "invoices", 0);

        Assert.Equal(ReleasedClusters.New, (await clusters.A.ConsumeAsync(Invoices))[^1].Value);
        await clusters.AssertRecordsAsync(clusters.A, clusters.A, Invoices);
        await AssertUserAsync(clusters, clusters.A);
    });

    [Fact]
    public Task The_running_restore_returns_topics_and_group_to_one_moment_on_either_cluster() => Data.RunAsync(async clusters =>
    {
        await clusters.UntilRestoredAsync();

        await AssertRestoredAsync(clusters, clusters.A);
        foreach (var partition in Outputs)
        {
            var replacedEnd = clusters.Recorded(clusters.A, partition)[^1].Offset + 1;
            Assert.InRange(await clusters.A.ProduceAsync(partition), replacedEnd, long.MaxValue);
        }

        await clusters.Pair.SwitchOverAsync();
        await AssertRestoredAsync(clusters, clusters.B);
        await AssertUserAsync(clusters, clusters.B);
    });

    private static async Task AssertUserAsync(ReleasedClusters clusters, RegionClient region)
    {
        Assert.Equal(clusters.Recorded(clusters.A, Invoices), (await region.ConsumeAsync(Invoices, user: Shipping)).Take(2));
        await region.AssertDeniedAsync(Invoices, Shipping);

        // The open transaction had another.
        Assert.Equal(1, await region.CommittedAsync(Shipping, Invoices, user: Shipping));
    }

    private static async Task AssertRestoredAsync(ReleasedClusters clusters, RegionClient region)
    {
        foreach (var partition in Outputs)
        {
            Assert.Equal(clusters.Fact<List<KafkaRecord>>($"earlier records of {partition}"), await region.ConsumeOldAsync(partition));
        }

        Assert.Equal(1, await region.CommittedAsync("billing", "requests-0"));
    }
}
