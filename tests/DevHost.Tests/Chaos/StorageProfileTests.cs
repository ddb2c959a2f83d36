using System.Collections.Concurrent;
using System.Diagnostics;
using Azure;
using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.Chaos;

[Tier(Tier.Gate)]
public sealed class StorageProfileTests(AzuriteFixture azurite) : IClassFixture<AzuriteFixture>, IAsyncLifetime
{
    private const int MiB = 1024 * 1024;
    private readonly ConcurrentQueue<StorageCall> _calls = new();
    private FlakyStorage _proxy = null!;
    private AppendBlobClient _direct = null!;
    private AppendBlobClient _blob = null!;

    public async ValueTask InitializeAsync()
    {
        var account = azurite.NewAccount();
        _proxy = await FlakyStorage.StartAsync(account, CancellationToken.None);
        _proxy.Answered = _calls.Enqueue;
        await new BlobContainerClient(account, "wal").CreateAsync();
        _direct = new AppendBlobClient(account, "wal", "segment");
        _blob = new AppendBlobClient(_proxy.ConnectionString, "wal", "segment", new BlobClientOptions { Retry = { MaxRetries = 0 } });
        await _blob.CreateAsync();
    }

    public async ValueTask DisposeAsync() => await _proxy.DisposeAsync();

    [Theory]
    [InlineData(StorageService.Blob, 0, 0.5, 10)]
    [InlineData(StorageService.Blob, 4 * MiB, 0.5, 74)]
    [InlineData(StorageService.Blob, MiB, 0.009, 86)]
    [InlineData(StorageService.Table, MiB, 0.01, 72)]
    [InlineData(StorageService.Table, 0, 0, 70)]
    [InlineData(StorageService.Queue, 0, 0.5, 30)]
    public void A_call_takes_its_service_s_latency_or_the_tail_and_a_write_also_its_transfer(
        StorageService service, int bytes, double draw, int expectedMs) =>
        Assert.Equal(expectedMs, StorageProfile.Azure.LatencyOf(service, bytes, draw).TotalMilliseconds);

    [Fact]
    public async Task A_read_counts_exactly_the_blocks_that_its_range_touches()
    {
        await AppendAsync(_blob, 1_000, 1, 1, 1, 500);

        Assert.Equal(5, await BlocksReadAsync(default));
        Assert.Equal(1, await BlocksReadAsync(new(0, 1_000)));
        Assert.Equal(2, await BlocksReadAsync(new(999, 2)));
        Assert.Equal(4, await BlocksReadAsync(new(1_000, MiB)));
    }

    [Fact]
    public async Task Blocks_that_are_older_than_the_proxy_count_too()
    {
        await AppendAsync(_direct, 10, 10, 10, 10);
        Assert.Equal(2, await BlocksReadAsync(new(20, 100)));

        await AppendAsync(_blob, 1_000, 1);
        Assert.Equal(6, await BlocksReadAsync(default));
        Assert.Equal(2, await BlocksReadAsync(new(39, 2)));
    }

    [Fact]
    public async Task A_blob_that_is_created_again_has_none_of_its_old_blocks()
    {
        await AppendAsync(_blob, 1, 1, 1);
        await _blob.CreateAsync();
        await AppendAsync(_blob, 3);

        Assert.Equal(1, await BlocksReadAsync(default));
    }

    [Fact]
    public async Task A_read_returns_its_bytes_no_sooner_than_its_blocks_allow()
    {
        await AppendAsync(_blob, 100_000, 100_000, 1);
        _proxy.Profile = new("slow") { Blob = TimeSpan.FromMilliseconds(100), PerBlockRead = TimeSpan.FromMilliseconds(100) };

        var clock = Stopwatch.StartNew();
        var read = await _blob.DownloadContentAsync();

        Assert.InRange(clock.ElapsedMilliseconds, 380, long.MaxValue);
        Assert.Equal((await _direct.DownloadContentAsync()).Value.Content.ToArray(), read.Value.Content.ToArray());
    }

    [Fact]
    public async Task A_table_call_is_charged_for_its_rows_and_their_bytes()
    {
        var table = new TableClient(_proxy.ConnectionString, "rows");
        await table.CreateAsync();
        var rows = Enumerable.Range(0, 4).Select(i => new TableEntity("p", $"{i}") { ["Text"] = new string('x', 16 * 1024) });

        _proxy.Profile = new("rows") { PerTableRow = TimeSpan.FromMilliseconds(100) };
        await table.SubmitTransactionAsync(rows.Select(row => new TableTransactionAction(TableTransactionActionType.Add, row)));
        Assert.Equal(4, await table.QueryAsync<TableEntity>().CountAsync());
        _proxy.Profile = new("bytes") { PerTableMiB = TimeSpan.FromMilliseconds(6_400) };
        Assert.Equal(4, await table.QueryAsync<TableEntity>().CountAsync());

        Every.Item(_calls.TakeLast(3), call => Assert.InRange((call.Ended - call.Began).TotalMilliseconds, 400, double.MaxValue));
    }

    [Fact]
    public async Task A_block_of_4_MiB_is_appended_and_a_larger_one_is_rejected_with_413()
    {
        _proxy.Profile = StorageProfile.Azure with { LostAppendShare = 0 };

        await AppendAsync(_blob, 4 * MiB);
        var rejected = await Assert.ThrowsAsync<RequestFailedException>(() => AppendAsync(_blob, (4 * MiB) + 1));

        Assert.Equal((413, "RequestBodyTooLarge"), (rejected.Status, rejected.ErrorCode));
        Assert.Equal(4 * MiB, (await _direct.GetPropertiesAsync()).Value.ContentLength);
    }

    [Fact]
    public async Task An_append_whose_response_is_lost_is_stored_and_its_caller_keeps_waiting()
    {
        _proxy.Profile = new("lossy") { LostAppendShare = 1 };
        using var giveUp = new CancellationTokenSource();

        var appending = _blob.AppendBlockAsync(new MemoryStream([1, 2, 3]), cancellationToken: giveUp.Token);
        await ClusterClient.UntilAsync(
            "the response is lost", () => Task.FromResult(_proxy.LostResponses == 1), TwoClusters.Patience, CancellationToken.None);

        Assert.Equal([1, 2, 3], (await _blob.DownloadContentAsync()).Value.Content.ToArray());
        Assert.False(appending.IsCompleted);
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => appending);
    }

    private static async Task AppendAsync(AppendBlobClient blob, params int[] sizes)
    {
        foreach (var block in sizes.Select(size => new byte[size]))
        {
            System.Security.Cryptography.RandomNumberGenerator.Fill(block);
            await blob.AppendBlockAsync(new MemoryStream(block));
        }
    }

    private async Task<int> BlocksReadAsync(HttpRange range)
    {
        await _blob.DownloadContentAsync(new BlobDownloadOptions { Range = range });
        return _calls.Last().Blocks;
    }
}
