using System.Net;
using Azure.Data.Tables;

namespace Baton.DevHost.Tests.FunctionsHost;

/// <summary>The control plane's retention against the real Durable extension and its task hub.</summary>
[Tier(Tier.Gate)]
public sealed class RetentionTests(AzuriteFixture azurite) : IClassFixture<AzuriteFixture>
{
    private const string Instance = "rebalance-1";

    [Fact]
    public async Task The_timer_purges_an_expired_operation_from_the_task_hub()
    {
        var account = azurite.NewAccount();
        await using var queues = TestQueues.Start();
        await using var host = await TimerHost.StartAsync(account, queues);
        using var http = new HttpClient { BaseAddress = host.BaseAddress };
        http.DefaultRequestHeaders.Add("x-functions-key", HostUnderTest.Keys.Master);
        var operations = new TableClient(account, "Operations");
        var instances = new TableClient(account, "BatonOperationsInstances");
        var history = new TableClient(account, "BatonOperationsHistory");
        using var started = await http.PostAsync(new Uri("/api/rebalance", UriKind.Relative), null);
        Assert.Equal(HttpStatusCode.Accepted, started.StatusCode);
        await HostUnderTest.UntilAsync(
            "the rebalance has ended",
            async () => (await RowsAsync(instances)).Exists(row => row.GetString("RuntimeStatus") == "Completed"));

        await TimerHost.RunTimerAsync(host);
        Assert.NotEmpty(await RowsAsync(history));

        var old = DateTimeOffset.UtcNow.AddDays(-31);
        await MergeAsync(instances, new(Instance, "") { ["CreatedTime"] = old, ["LastUpdatedTime"] = old });
        await MergeAsync(operations, new("operation", "rebalance") { ["AttemptAt"] = old, ["FinishedAt"] = old });
        await HostUnderTest.UntilAsync("the instance is purged", async () =>
        {
            // Makes a sweep due. The timer's own schedule may run one at any moment, and postpone the next.
            await operations.DeleteEntityAsync("retention", "next");
            await TimerHost.RunTimerAsync(host);
            return (await RowsAsync(instances)).Count == 0;
        });

        Assert.Empty(await RowsAsync(history));
        using var gone = await http.GetAsync(new Uri("/api/operations/rebalance", UriKind.Relative));
        Assert.Equal(HttpStatusCode.NotFound, gone.StatusCode);
    }

    private static async Task<List<TableEntity>> RowsAsync(TableClient table)
    {
        var rows = new List<TableEntity>();
        await foreach (var row in table.QueryAsync<TableEntity>($"PartitionKey eq '{Instance}'"))
        {
            rows.Add(row);
        }

        return rows;
    }

    private static async Task MergeAsync(TableClient table, TableEntity row) => await table.UpsertEntityAsync(row, TableUpdateMode.Merge);
}
