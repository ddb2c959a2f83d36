using System.Net;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Storage;
using Baton.Storage.Status;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Node.Tests.Monitoring;

/// <summary>The SDK's clients over a transport that responds from memory.</summary>
public sealed class StorageMonitorTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly Account _account = new();
    private readonly StorageMonitor _monitor;
    private readonly BatonStorage _storage;

    public StorageMonitorTests()
    {
        _monitor = new StorageMonitor(StorageProblem.Blobs, _time);
        _storage = BatonStorage.Open(new StorageOptions { ConnectionString = "UseDevelopmentStorage=true" }, Configure, Configure);

        void Configure(ClientOptions client)
        {
            (client.Transport, client.Retry.MaxRetries) = (new HttpClientTransport(_account), 0);
            client.AddPolicy(_monitor, HttpPipelinePosition.PerCall);
        }
    }

    public void Dispose() => _account.Dispose();

    [Theory]
    [InlineData(503, "is throttling requests (503 Why)")]
    [InlineData(500, "fails requests (500 Why)")]
    [InlineData(403, "denies access (403 Why)")]
    [InlineData(0, "does not respond")]
    public async Task Three_failures_in_a_row_are_a_problem_until_the_service_responds(int status, string cause)
    {
        await CallAsync(status, status);
        Assert.Null(_monitor.Problem);
        await CallAsync(status);
        Assert.Equal($"The storage account's Blob service {cause}.", _monitor.Problem?.Cause);
        await CallAsync(404);
        Assert.Null(_monitor.Problem);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(5, true)]
    [InlineData(20, false)]
    public async Task A_large_share_of_failures_is_a_problem_for_some_seconds(int every, bool isProblem)
    {
        await CallAsync([.. Enumerable.Range(0, 10 * every).Select(call => call % every == 0 ? 503 : 412)]);

        Assert.Equal(isProblem, _monitor.Problem is not null);
        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.Null(_monitor.Problem);
    }

    [Fact]
    public async Task The_service_check_reports_an_account_that_it_cannot_read()
    {
        _account.Status = 503;

        var report = await new ServiceReader(_storage, "a", TestMachine.Time).ReadAsync(
            (_, _) => throw new InvalidOperationException("No node is known."), default);

        Assert.True(report.IsStorageDown);
        Assert.Equal([StorageProblem.Tables, StorageProblem.Blobs], report.Problems.Select(p => p.Subject));
    }

    private async Task CallAsync(params int[] statuses)
    {
        foreach (var status in statuses)
        {
            _account.Status = status;
            await Assert.ThrowsAsync<RequestFailedException>(() => _storage.Blobs.GetBlobContainerClient("wal").DeleteBlobAsync("b"));
        }
    }

    private sealed class Account : HttpMessageHandler
    {
        public int Status { get; set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Status == 0
                ? throw new HttpRequestException("refused")
                : Task.FromResult(new HttpResponseMessage((HttpStatusCode)Status) { Headers = { { "x-ms-error-code", "Why" } } });
    }
}
