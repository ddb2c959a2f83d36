using Azure.Core;
using Azure.Data.Tables;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Tests.Wal;

/// <summary>What the log relies on, for every implementation of <see cref="IAppendBlobs"/>.</summary>
[RealTime("Azurite")]
public sealed class AppendBlobsContractTests(AzuriteStorageFixture azurite) : IClassFixture<AzuriteStorageFixture>
{
    private static WalRetry Retry => new(WalTestExtensions.Quick, TestMachine.Time);

    private readonly ModelWalStorage _model = new();
    private readonly FaultInjectingPolicy _faults = new();
    private readonly string _folder = $"{WalTestExtensions.NewChannel()}/";

    public static TheoryData<string> Kinds => ["blob", "table", "model"];

    private string Blob => $"{_folder}1.seg";

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_read_returns_any_range_and_is_short_only_at_the_end(string kind)
    {
        var blobs = await OpenAsync(kind);
        var bytes = await WriteAsync(blobs, 1, 65_536, AzureTableSegments.MaxBlockBytes, 10);

        (int Offset, int Length)[] ranges =
            [(0, 1), (0, 2), (1, 65_536), (65_536, 2), (200_000, 70_000), (0, 1 << 20), (bytes.Length, 1), (bytes.Length + 9, 1)];
        foreach (var (offset, length) in ranges)
        {
            var target = new byte[length];
            var read = await blobs.ReadAsync(Blob, offset, target, default);
            Assert.True(bytes.Skip(offset).Take(length).SequenceEqual(target.Take(read)), $"{length} bytes from {offset}");
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_append_anywhere_but_at_the_end_is_refused_and_a_second_create_changes_nothing(string kind)
    {
        var (blobs, other) = (await OpenAsync(kind), await OpenAsync(kind));
        await WriteAsync(blobs, 5);
        await other.CreateAsync(Blob, default);
        await other.AppendAsync(Blob, 5, new byte[2], default);

        foreach (var position in new[] { 5, 0, 6, 8 })
        {
            Assert.Equal(AppendOutcome.PositionMoved, await blobs.AppendAsync(Blob, position, new byte[3], default));
        }

        Assert.Equal(7, await blobs.ReadAsync(Blob, 0, new byte[100], default));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_seal_by_another_process_stops_the_writer_and_keeps_the_bytes(string kind)
    {
        var (blobs, other) = (await OpenAsync(kind), await OpenAsync(kind));
        await WriteAsync(blobs, 5);

        await other.SealAsync(Blob, default);
        await other.SealAsync(Blob, default);

        Assert.Equal(AppendOutcome.Sealed, await blobs.AppendAsync(Blob, 5, new byte[1], default));
        Assert.Equal(AppendOutcome.Sealed, await other.AppendAsync(Blob, 5, new byte[1], default));
        Assert.Equal(5, await other.ReadAsync(Blob, 0, new byte[100], default));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_deleted_blob_is_missing_for_every_call_and_the_others_are_listed_in_order(string kind)
    {
        var (blobs, other) = (await OpenAsync(kind), await OpenAsync(kind));
        string[] kept = [$"{_folder}1/a", $"{_folder}10/a"];
        await Task.WhenAll(kept.Append($"z{_folder}a").Select(name => other.CreateAsync(name, default)));
        await WriteAsync(blobs, 5);

        await Task.WhenAll(other.DeleteAsync(Blob, default), other.DeleteAsync(Blob, default));
        await other.DeleteAsync(Blob, default);

        Assert.Equal(AppendOutcome.Missing, await Retry.RunAsync("append", ct => blobs.AppendAsync(Blob, 5, new byte[1], ct), default));
        await Assert.ThrowsAsync<WalBlobMissingException>(() => blobs.SealAsync(Blob, default));
        await Assert.ThrowsAsync<WalBlobMissingException>(() => blobs.ReadAsync(Blob, 0, new byte[1], default));
        Assert.Equal(kept, await blobs.ListAsync(_folder, default));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("blob", Loss.Answer)]
    [InlineData("blob", Loss.BeforeSending)]
    [InlineData("table", Loss.Answer)]
    [InlineData("table", Loss.BeforeSending)]
    public async Task A_block_whose_call_or_response_is_lost_is_stored_once(string kind, Loss loss)
    {
        var blobs = await OpenAsync(kind);
        _faults.Lose(loss, request => FaultInjectingPolicy.IsAppend(request) || IsTransaction(request), nth: 2);

        var (bytes, target) = (await WriteAsync(blobs, 3, 4, 5), new byte[100]);

        Assert.Equal(bytes, target.Take(await blobs.ReadAsync(Blob, 0, target, default)));
        Assert.True(_faults.Matched > 3);
    }

    [Fact]
    public async Task A_table_segment_that_is_half_deleted_is_missing_and_stays_listed_until_a_delete_completes()
    {
        var blobs = await OpenAsync("table");
        await WriteAsync(blobs, [.. Enumerable.Repeat(1, 105)]);
        _faults.Lose(Loss.BeforeSending, IsTransaction, nth: 2);

        await Assert.ThrowsAsync<WalStorageUncertainException>(() => blobs.DeleteAsync(Blob, default));

        await Assert.ThrowsAsync<WalBlobMissingException>(() => blobs.ReadAsync(Blob, 103, new byte[1], default));
        Assert.Equal([Blob], await blobs.ListAsync(_folder, default));
        await blobs.DeleteAsync(Blob, default);
        Assert.Empty(await blobs.ListAsync(_folder, default));
    }

    [Theory]
    [InlineData("000000000003")]
    [InlineData("000000000007")]
    [InlineData("000000000012")]
    public async Task A_lost_row_is_never_taken_for_the_end_of_a_table_segment(string row)
    {
        var blobs = await OpenAsync("table");
        await WriteAsync(blobs, 3, 4, 5);

        await new TableClient(azurite.ConnectionString, AzureTableSegments.TableName).DeleteEntityAsync(Blob.Replace('/', '~'), row);

        await Assert.ThrowsAsync<WalBlobMissingException>(() => blobs.ReadAsync(Blob, 0, new byte[100], default));
    }

    private static bool IsTransaction(Request request) => request.Uri.Path.EndsWith("$batch", StringComparison.Ordinal);

    private async Task<byte[]> WriteAsync(IAppendBlobs blobs, params int[] blockSizes)
    {
        var (bytes, appender) = (new byte[blockSizes.Sum()], new WalBlobAppender(blobs, Retry, Blob));
        new Random(1).NextBytes(bytes);
        await blobs.CreateAsync(Blob, default);
        foreach (var size in blockSizes)
        {
            Assert.Equal(AppendOutcome.Appended, (await appender.AppendAsync(bytes.AsMemory((int)appender.Length, size), default)).Outcome);
        }

        return bytes;
    }

    private async Task<IAppendBlobs> OpenAsync(string kind)
    {
        var azure = new AzureWalStorage(azurite.Open(Configure, Configure));
        await (kind == "table" ? azure.PrepareTableSegmentsAsync(default) : azurite.PrepareLogsAsync());
        return kind switch { "table" => azure.TableSegments, "blob" => azure.Segments, _ => _model.Direct().TableSegments };

        void Configure(ClientOptions options) => options.AddPolicy(_faults, HttpPipelinePosition.BeforeTransport);
    }
}
