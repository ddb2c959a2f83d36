using Azure.Data.Tables;
using Baton.DevHost.Azurite;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.Azurite;

/// <summary>On Windows a save fails while another program has the file open. Here a folder is in the way of its draft.</summary>
[Tier(Tier.Gate)]
public sealed class FailedSaveTests : IDisposable
{
    private const string Account = "kept";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-azurite-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_row_whose_timed_save_failed_is_saved_at_the_exit()
    {
        var options = new AzuriteOptions { Accounts = [AzuriteAccount.Create(Account)], DataFolder = _folder };
        await using (var azurite = await AzuriteServer.StartAsync(options, CancellationToken.None))
        {
            var obstacle = Directory.CreateDirectory(Path.Combine(_folder, "__azurite_db_table__.json~"));
            var table = new TableClient(azurite.ConnectionString(Account), "rows");
            await table.CreateAsync();
            await table.AddEntityAsync(new TableEntity("partition", "acknowledged"));

            // The first failure may have come before the row.
            for (var failure = 0; failure < 2; failure++)
            {
                await azurite.Process.WaitForLineAsync(
                    line => line.StartsWith("Failed to save", StringComparison.Ordinal), OneCluster.Patience, CancellationToken.None);
            }

            obstacle.Delete();
        }

        await using var again = await AzuriteServer.StartAsync(options, CancellationToken.None);
        var rows = new TableClient(again.ConnectionString(Account), "rows").Query<TableEntity>();
        Assert.Equal("acknowledged", Assert.Single(rows).RowKey);
    }
}
