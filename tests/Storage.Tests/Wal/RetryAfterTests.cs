using System.Net;
using Azure;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal;

/// <summary>A throttled account that says how long to wait, below the real clients.</summary>
public sealed class RetryAfterTests : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly ThrottledAccount _account = new();

    [Theory]
    [InlineData("Retry-After", "3")]
    [InlineData("Retry-After", "Sat, 01 Jan 2000 00:00:03 GMT")]
    [InlineData("x-ms-retry-after-ms", "3000")]
    public async Task An_append_waits_for_Retry_After_plus_its_backoff(string header, string value)
    {
        _account.Header = (header, value);

        var delays = await DelaysUntilFaultAsync(AppendAsync);

        Assert.InRange(delays[0], 3_016, 3_020);
    }

    [Theory]
    [InlineData("soon")]
    [InlineData("-5")]
    [InlineData("")]
    public async Task A_Retry_After_that_is_no_delay_leaves_the_backoff(string value)
    {
        _account.Header = ("Retry-After", value);

        var delays = await DelaysUntilFaultAsync(AppendAsync);

        Assert.InRange(delays[0], 16, 20);
    }

    [Theory]
    [InlineData("append")]
    [InlineData("read a blob")]
    [InlineData("read a manifest")]
    public async Task A_Retry_After_of_an_hour_ends_with_one_last_attempt_at_GiveUpMs(string call)
    {
        _account.Header = ("Retry-After", "3600");

        var delays = await DelaysUntilFaultAsync(call switch
        {
            "append" => AppendAsync,
            "read a blob" => ct => new AzureWalStorage(Open()).Segments.ReadAsync("blob", 0, new byte[1], ct),
            _ => ct => new AzureWalStorage(Open()).ReadManifestAsync("ch", ct),
        });

        Assert.InRange(Assert.Single(delays) - new WalOptions().GiveUpMs, 16, 20);
        Assert.Equal(2, _account.Requests);
    }

    [Fact]
    [RealTime("The SDK waits for Retry-After on a timer of its own")]
    public async Task A_table_call_retries_after_a_short_Retry_After_and_fails_at_once_after_a_long_one()
    {
        var table = Open().Tables.GetTableClient("t");

        _account.Header = ("x-ms-retry-after-ms", "1");
        await Assert.ThrowsAsync<RequestFailedException>(() => table.DeleteEntityAsync("p", "r").WaitAsync(Bound, TestMachine.Time));
        Assert.Equal(5, _account.Requests);

        _account.Header = ("Retry-After", "3600");
        await Assert.ThrowsAsync<RequestFailedException>(() => table.DeleteEntityAsync("p", "r").WaitAsync(Bound, TestMachine.Time));
        Assert.Equal(6, _account.Requests);
    }

    public void Dispose() => _account.Dispose();

    private Task AppendAsync(CancellationToken ct) => new AzureWalStorage(Open()).Segments.AppendAsync("blob", 0, new byte[1], ct);

    private BatonStorage Open() => BatonStorage.Open(
        new StorageOptions { ConnectionString = "AccountName=acct;AccountKey=a2V5" },
        tables => (tables.Transport, tables.Retry.Delay) = (BatonStorage.Over(_account), TimeSpan.Zero),
        blobs => blobs.Transport = BatonStorage.Over(_account));

    private static Task<List<double>> DelaysUntilFaultAsync(Func<CancellationToken, Task> call) =>
        new WalOptions().DelaysUntilFaultAsync("call", call);

    private sealed class ThrottledAccount : HttpMessageHandler
    {
        public (string Name, string Value) Header { get; set; }

        public int Requests { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests++;
            var response = new HttpResponseMessage(HttpStatusCode.ServiceUnavailable);
            response.Headers.TryAddWithoutValidation("Date", "Sat, 01 Jan 2000 00:00:00 GMT");
            response.Headers.TryAddWithoutValidation(Header.Name, Header.Value);
            return Task.FromResult(response);
        }
    }
}
