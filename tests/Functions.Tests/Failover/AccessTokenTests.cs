using System.Net;
using System.Text;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Data.Tables;
using Azure.Identity;
using Baton.Edge.Naming;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Functions.Tests.Failover;

/// <summary>The real storage clients with a fake identity and a fake account. Nothing leaves the process.</summary>
public sealed class AccessTokenTests : IDisposable
{
    private const string Cause = "Failed to get an access token for the storage account: the identity endpoint is down";

    private readonly FakeIdentity _identity = new();
    private readonly EmptyAccount _account = new();
    private readonly LogLines _log = new();
    private readonly ILoggerFactory _logs;

    public AccessTokenTests() => _logs = LoggerFactory.Create(l => l.AddProvider(_log));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_token_failure_on_the_fast_path_is_transient(bool isUnavailable)
    {
        (_identity.Failures, _identity.IsUnavailable) = (1, isUnavailable);
        using var tables = Tables();
        var states = States(tables);

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => states.ReadOnceAsync(default));

        Assert.True(StorageFault.IsTransient(failure));
        Assert.Equal(Cause, failure.Message);
        Assert.Equal(0, (await states.ReadOnceAsync(default)).State.Version);
    }

    [Fact]
    public async Task The_worker_outlasts_token_failures_at_startup_and_then_creates_its_tables()
    {
        _identity.Failures = int.MaxValue;
        using var tables = Tables();

        var starting = tables.StartAsync(default);
        await Eventually.HoldsAsync(() => _log.Of<ControlPlaneTables>().Count > 0, "the failure is logged");
        _identity.Failures = 0;
        await starting;
        await tables.ExecuteTask!.WaitAsync(TimeSpan.FromSeconds(120), TestMachine.Time);

        Assert.Contains(Cause, _log.Of<ControlPlaneTables>()[0], StringComparison.Ordinal);
        Assert.InRange(_account.Requests, 8, int.MaxValue);
    }

    [Fact]
    public async Task An_insert_is_retried_after_a_token_failure_and_sent_once()
    {
        _identity.Failures = 2;

        await Open().Tables.GetTableClient("t").AddEntityAsync(new TableEntity("p", "r"));

        Assert.Equal(1, _account.Requests);
    }

    [Fact]
    public async Task The_log_retries_token_failures_and_names_them_when_it_gives_up()
    {
        var options = new WalOptions { MaxAttempts = 3, RetryDelayMs = 1 };
        var store = new WalStore(Open(), options, TestMachine.Time, NullLoggerFactory.Instance);

        _identity.Failures = int.MaxValue;
        var failure = await Assert.ThrowsAsync<WalFaultedException>(() => store.ReadManifestAsync("ch", default));

        // More than the attempts of the table client itself.
        _identity.Failures = 7;

        Assert.Contains(Cause, failure.Message, StringComparison.Ordinal);
        Assert.Null(await store.ReadManifestAsync("ch", default));
    }

    [Fact]
    public async Task The_CLI_gets_a_token_failure_at_once()
    {
        _identity.Failures = 1;
        var table = Open(retryTokenFailures: false).Tables.GetTableClient("t");

        await Assert.ThrowsAsync<AuthenticationFailedException>(() => table.GetEntityIfExistsAsync<TableEntity>("p", "r"));
    }

    [Fact]
    public async Task An_idle_instance_keeps_the_token_and_the_connection_of_the_fast_path_ready()
    {
        using var tables = Tables();
        var states = States(tables);
        using var keepAlive = new StorageKeepAlive(states, TestMachine.Time, _logs.CreateLogger<StorageKeepAlive>());
        _identity.Failures = 1;
        await keepAlive.StartAsync(default);

        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(89_999));
        Assert.Equal(1, _account.Requests);
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(1));

        Assert.Equal(2, _account.Requests);
        Assert.Contains(Cause, Assert.Single(_log.Of<StorageKeepAlive>()), StringComparison.Ordinal);

        // The failover asks for no token.
        _identity.Failures = int.MaxValue;
        await states.ReadOnceAsync(default);
        await keepAlive.StopAsync(default);
    }

    [Fact]
    public async Task Idle_clients_use_the_token_of_the_heartbeats()
    {
        var storage = Open();
        await storage.SingleAttemptTables.GetTableClient("t").GetEntityIfExistsAsync<TableEntity>("p", "r");
        _identity.Failures = int.MaxValue;

        await storage.Tables.GetTableClient("t").GetEntityIfExistsAsync<TableEntity>("p", "r");
        await Assert.ThrowsAsync<RequestFailedException>(() => storage.Blobs.GetBlobContainerClient("c").DeleteAsync());

        Assert.Equal(3, _account.Requests);
    }

    [Fact]
    public void The_worker_runs_the_keep_alive() => Assert.Contains(
        new ServiceCollection().AddCapabilities(Settings()),
        service => service.ServiceType == typeof(IHostedService) && service.ImplementationType == typeof(StorageKeepAlive));

    public void Dispose()
    {
        _logs.Dispose();
        _log.Dispose();
        _account.Dispose();
    }

    private static IConfiguration Settings() => new ConfigurationBuilder().AddInMemoryCollection(
    [
        new("Cluster:Id", ControlPlane.ClusterId),
        new("Cluster:Secret", ControlPlane.Secret),
        new("Storage:ConnectionString", "AccountName=acct;AccountKey=a2V5"),
    ]).Build();

    private static ClusterStateStore States(ControlPlaneTables tables) =>
        new(
        tables,
        ClusterOptions.From(Settings()),
        new ConditionalWrite(TestMachine.Time, new SeededRandom()),
        new KnownNames(),
        NullLogger<ClusterStateStore>.Instance);

    private ControlPlaneTables Tables() => new(Open(), TestMachine.Time, new SeededRandom(), _logs.CreateLogger<ControlPlaneTables>());

    private BatonStorage Open(bool retryTokenFailures = true) => BatonStorage.Open(
        new StorageOptions { BlobServiceUri = new("https://acct.blob.invalid"), TableServiceUri = new("https://acct.table.invalid") },
        tables => (tables.Transport, tables.Retry.Delay) = (new HttpClientTransport(_account), TimeSpan.Zero),
        blobs => (blobs.Transport, blobs.Retry.Delay) = (new HttpClientTransport(_account), TimeSpan.Zero),
        _identity,
        retryTokenFailures);

    private sealed class FakeIdentity : TokenCredential
    {
        private int _failures;

        public int Failures
        {
            get => Volatile.Read(ref _failures);
            set => Volatile.Write(ref _failures, value);
        }

        public bool IsUnavailable { get; set; }

        public override AccessToken GetToken(TokenRequestContext requestContext, CancellationToken cancellationToken) =>
            Interlocked.Decrement(ref _failures) < 0 ? new AccessToken("fake", DateTimeOffset.MaxValue)
            : IsUnavailable ? throw new CredentialUnavailableException("the identity endpoint\nis down")
            : throw new AuthenticationFailedException("the identity endpoint is down");

        public override ValueTask<AccessToken> GetTokenAsync(TokenRequestContext requestContext, CancellationToken cancellationToken) =>
            ValueTask.FromResult(GetToken(requestContext, cancellationToken));
    }

    /// <summary>Accepts every write and has no rows.</summary>
    private sealed class EmptyAccount : HttpMessageHandler
    {
        private const string NoRow = """{"odata.error":{"code":"ResourceNotFound","message":{"lang":"en-US","value":"No row."}}}""";

        private int _requests;

        public int Requests => Volatile.Read(ref _requests);

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _requests);
            return Task.FromResult(request.Method == HttpMethod.Get
                ? new HttpResponseMessage(HttpStatusCode.NotFound) { Content = new StringContent(NoRow, Encoding.UTF8, "application/json") }
                : new HttpResponseMessage(HttpStatusCode.NoContent));
        }
    }
}
