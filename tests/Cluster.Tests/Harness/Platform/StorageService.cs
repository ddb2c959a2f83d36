using System.Net;
using System.Text;
using Azure.Core;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Harness.Platform;

/// <summary>What goes wrong with a storage call.</summary>
internal enum StorageFault
{
    None,

    /// <summary>503, and nothing is changed.</summary>
    Throttled,

    /// <summary>The request takes effect, and the response is 500.</summary>
    ErrorAfterEffect,

    /// <summary>The request takes effect, and no response comes.</summary>
    ResponseLost,

    /// <summary>The request takes effect seconds later, perhaps after its caller has given up.</summary>
    Late,
}

/// <summary>A storage account on the network. Its clients are the Azure SDK's, with their retries.</summary>
internal sealed class StorageService
{
    private const int TablePort = 10002;

    private readonly Network _network;
    private readonly VirtualProcess _process;
    private readonly ModelAccount _account;

    public StorageService(Network network, string region)
    {
        _network = network;
        _process = network.Spawn($"{region}-storage");
        _account = new ModelAccount($"baton{region}", _process);
        BlobEndpoint = new Uri($"https://{_process.Host}:10000");
        ConnectionString = _account.ConnectionString(BlobEndpoint, new Uri($"https://{_process.Host}:{TablePort}"));
    }

    public string Host => _process.Host;

    /// <summary>What is stored, without the network.</summary>
    public ModelAccount Account => _account;

    public Uri BlobEndpoint { get; }

    public string ConnectionString { get; }

    /// <summary>A further address of its blobs, with an account's name and a slash, which released data has stored.</summary>
    public string? FormerUrl { get; set; }

    /// <summary>Decides about every call.</summary>
    public Func<VirtualProcess, HttpRequestMessage, StorageFault> Faults { get; set; } = (_, _) => StorageFault.None;

    /// <summary>How much longer the service takes for a call. It counts towards the caller's timeout.</summary>
    public Func<HttpRequestMessage, TimeSpan> Delay { get; set; } = _ => TimeSpan.Zero;

    /// <summary>Runs in the caller before each call, which is sent only when this has completed.</summary>
    public Func<HttpRequestMessage, Task> Before { get; set; } = _ => Task.CompletedTask;

    /// <summary>Sees every call that has taken effect.</summary>
    public Action<HttpRequestMessage, HttpResponseMessage>? OnServed { get; set; }

    /// <summary>Without them, any call takes 3 to 12 ms.</summary>
    public AzureLimits? Limits { get; set; }

    public GeneratedBlobs Generated { get; } = new();

    public static bool IsTable(HttpRequestMessage request) => request.RequestUri!.Port == TablePort;

    /// <summary>A transaction names its table only in its body.</summary>
    public static bool IsJournalWrite(HttpRequestMessage request)
    {
        if (!IsTable(request) || request.Method != HttpMethod.Post)
        {
            return false;
        }

        var body = request.Content!.ReadAsStringAsync().GetAwaiter().GetResult();
        return $"{request.RequestUri} {body}".Contains("/WalJournals", StringComparison.Ordinal);
    }

    public static bool IsAppend(HttpRequestMessage request) =>
        request.RequestUri!.Query.Contains("comp=appendblock", StringComparison.Ordinal);

    /// <summary>Sends a client's calls over the network. The SDK's own timers are real, so its timeout moves to the transport.</summary>
    public static void Connect(ClientOptions client, VirtualProcess caller, IReadOnlyList<StorageService> accounts) =>
        TestMachine.ConnectThrough(new Transport(caller, accounts, client.Retry.NetworkTimeout), client);

    /// <inheritdoc cref="ModelAccount.Damage"/>
    public string? DamageLog(string prefix, string text) => _account.Damage("wal", prefix, Encoding.UTF8.GetBytes(text));

    private static HttpResponseMessage Error(HttpStatusCode status, string code) =>
        new(status) { Headers = { { "x-ms-error-code", code } } };

    private async Task<HttpResponseMessage> CallAsync(
        VirtualProcess caller, HttpRequestMessage request, TimeSpan timeout, CancellationToken ct)
    {
        var body = request.Content is null ? [] : await request.Content.ReadAsByteArrayAsync(ct);
        await Before(request);
        var limits = Limits;
        var random = _network.Streams.Of($"service of {Host} for {caller.Host}");
        var fault = Faults(caller, request) is not StorageFault.None and var planned ? planned : limits?.Admit(request, body) ?? default;
        var serviceTime = Delay(request) + TimeSpan.FromMilliseconds(fault switch
        {
            StorageFault.None => limits?.TimeOfRequest(request, body).TotalMilliseconds ?? random.Next(3, 12),
            StorageFault.Late => random.Next(500, 15_000),

            // Includes the backoff that the SDK would add.
            _ => random.Next(50, 400),
        });
        try
        {
            var response = await _network.CallAsync(caller, _process, Serve, serviceTime, timeout, ct);
            if (limits is not null)
            {
                await Task.Delay(await limits.TimeOfResponseAsync(request, body, response), caller, ct);
            }

            return response;
        }
        catch (TimeoutException e)
        {
            throw new TaskCanceledException($"The operation was cancelled because it exceeded the configured timeout of {timeout}.", e);
        }

        HttpResponseMessage? Serve()
        {
            if (fault == StorageFault.Throttled)
            {
                return Error(HttpStatusCode.ServiceUnavailable, "ServerBusy");
            }

            var response = Generated.TryServe(request) ?? _account.Serve(request, body);
            OnServed?.Invoke(request, response);
            return fault switch
            {
                StorageFault.ErrorAfterEffect => Error(HttpStatusCode.InternalServerError, "OperationTimedOut"),
                StorageFault.ResponseLost => null,
                _ => response,
            };
        }
    }

    private sealed class Transport(VirtualProcess caller, IReadOnlyList<StorageService> accounts, TimeSpan timeout) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var url = request.RequestUri!.OriginalString;
            if (accounts.FirstOrDefault(account => account.FormerUrl is not null) is { FormerUrl: { } former } moved
                && url.StartsWith(former, StringComparison.Ordinal))
            {
                request.RequestUri = new Uri($"{moved.BlobEndpoint}{moved.Account.Name}/{url[former.Length..]}");
            }

            return accounts.First(account => account.Host == request.RequestUri.Host)
                .CallAsync(caller, request, timeout, cancellationToken);
        }
    }
}
