using Azure;
using Azure.Data.Tables;
using Azure.Data.Tables.Models;

namespace Baton.Storage.Tests.Tables;

public sealed class TableReadTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Fact]
    public async Task A_missing_row_is_no_value_and_a_missing_table_an_error()
    {
        var table = await fixture.NewTableAsync();
        var missing = fixture.Open().Tables.GetTableClient("nosuchtable");

        Assert.False((await table.GetEntityIfExistsAsync<TableEntity>("p", "r")).HasValue);
        var failure = await Assert.ThrowsAsync<RequestFailedException>(() => missing.GetEntityIfExistsAsync<TableEntity>("p", "r"));

        Assert.Equal(404, failure.Status);
        Assert.True(failure.ErrorCode == TableErrorCode.TableNotFound, failure.ErrorCode);
    }

    [Fact]
    public async Task A_row_that_is_read_in_part_has_its_version()
    {
        var table = await fixture.NewTableAsync();
        var written = await table.AddEntityAsync(new TableEntity("p", "r") { ["A"] = 1L, ["B"] = "x" });

        var read = (await table.GetEntityAsync<TableEntity>("p", "r", ["A"])).Value;

        Assert.Equal((1L, null), (read.GetInt64("A"), read.GetString("B")));
        Assert.Equal(written.Headers.ETag, read.ETag);
    }
}
