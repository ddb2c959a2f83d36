using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Data.Tables;
using Azure.Identity;
using Azure.Storage.Blobs;
using Baton.Core.Http;
using Baton.Core.Runtime.Errors;
using Baton.Storage.Retries;
using Baton.Storage.Tables;
using Baton.Storage.Witness;

namespace Baton.Storage;

/// <summary>A cluster's storage account.</summary>
public sealed class BatonStorage
{
    private const int MostConnections = 10_000;
    private const int MaxOtherConnections = 16;
    private const int MaxRetries = 4;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly StorageClientSetup _setUpWitness;

    private BatonStorage(
        TableServiceClient tables,
        TableServiceClient singleAttemptTables,
        TableServiceClient journalTables,
        BlobServiceClient blobs,
        BlobServiceClient singleAttemptBlobs,
        StorageHedges hedges,
        StorageClientSetup setUpWitness)
    {
        _setUpWitness = setUpWitness;
        Hedges = hedges;
        Tables = tables;
        SingleAttemptTables = singleAttemptTables;
        JournalTables = journalTables;
        Blobs = blobs;
        SingleAttemptBlobs = singleAttemptBlobs;
    }

    /// <summary>Its tables.</summary>
    public TableServiceClient Tables { get; }

    /// <summary>
    /// Its tables, every call sent once and given up after <see cref="SingleAttemptTimeout"/>: for a caller that goes on as soon as the service is back, and would sleep through that in a
    /// client's own pause between attempts, and for one that must know of every attempt whether it may have been carried out.
    /// It has its own connections, so that heartbeats and failovers never wait behind manifests or recoveries.
    /// </summary>
    public TableServiceClient SingleAttemptTables { get; }

    /// <summary>How long a call of <see cref="SingleAttemptTables"/> may take.</summary>
    public static TimeSpan SingleAttemptTimeout { get; } = TimeSpan.FromSeconds(2);

    /// <summary>Its blobs; failed calls are tried again a few times.</summary>
    public BlobServiceClient Blobs { get; }

    /// <summary>Its blobs, every call sent once: repeating an append blindly could write it twice, so the log decides for itself.</summary>
    internal BlobServiceClient SingleAttemptBlobs { get; }

    /// <summary>Copies that were sent of the log's calls because a response was overdue.</summary>
    public long HedgedCalls => Hedges.BlobWrites.Copies + Hedges.BlobReads.Copies + Hedges.Rows.Copies;

    /// <summary>As <see cref="SingleAttemptTables"/>, with a blob's timeout: appends that keep timing out end a leadership.</summary>
    internal TableServiceClient JournalTables { get; }

    internal StorageHedges Hedges { get; }

    private TokenCredential? Identity { get; init; }

    /// <summary>A witness in another account. No call is made.</summary>
    /// <param name="uri">The blob.</param>
    /// <param name="signature">A shared access signature; null to use this account's identity.</param>
    /// <param name="time">The clock of its calls' timeout.</param>
    /// <exception cref="ApiException">There is no signature, and the identity cannot be used.</exception>
    public WitnessBlob OpenWitness(string uri, string? signature, TimeProvider time)
    {
        var (address, options) = (new Uri(uri), new BlobClientOptions());
        SetPace(options.Retry, maxRetries: 1, SingleAttemptTimeout);
        _setUpWitness(options);
        if (!string.IsNullOrEmpty(signature))
        {
            return new WitnessBlob(new BlobClient(address, new Azure.AzureSasCredential(signature), options), uri, time);
        }

        // The address comes from a configuration, and the identity's token opens this account too. Only Azure Storage may see it.
        var domain = Blobs.Uri.Host[(Blobs.Uri.Host.IndexOf('.', StringComparison.Ordinal) + 1)..];
        return Identity is not null && address.Scheme == "https" && address.Host.EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase)
            ? new WitnessBlob(new BlobClient(address, Identity, options), uri, time)
            : throw ApiError.InvalidArgument($"The witness {uri} needs a shared access signature: " + (Identity is null
                ? "this cluster uses Storage:ConnectionString, and has no identity."
                : $"this cluster's identity is used only for https addresses in {domain}.")).ToException();
    }

    /// <summary>Opens the account that <paramref name="options"/> names. No call is made.</summary>
    /// <param name="options">Which account.</param>
    /// <param name="configureTables">Changes the table clients' options, for tests.</param>
    /// <param name="configureBlobs">Changes the blob client's options, for tests.</param>
    /// <param name="identity">Replaces the identity that <paramref name="options"/> names, for tests.</param>
    /// <param name="retryTokenFailures">
    /// False lets <see cref="AuthenticationFailedException"/> through at once, for a person who may have to sign in.
    /// </param>
    /// <param name="hedgeTime">For a process that leads logs: the clock by which their calls are hedged. Null for no hedging.</param>
    /// <param name="setup">Changes the options of all clients, for tests.</param>
    /// <param name="connect">Opens connections; null leaves that to the runtime.</param>
    /// <exception cref="InvalidOperationException">A setting is missing or wrong; the message names it and holds no secret.</exception>
    public static BatonStorage Open(
        StorageOptions options,
        Action<TableClientOptions>? configureTables = null,
        Action<BlobClientOptions>? configureBlobs = null,
        TokenCredential? identity = null,
        bool retryTokenFailures = true,
        TimeProvider? hedgeTime = null,
        StorageClientSetup? setup = null,
        StorageConnector? connect = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        configureTables += client => setup?.Invoke(client);
        configureBlobs += client => setup?.Invoke(client);
        var transport = Transport(options.MaxConnections, connect);
        var otherHosts = Transport(MaxOtherConnections, connect);
        StorageClientSetup setUpWitness = client => client.Transport = otherHosts;
        setUpWitness += setup;
        var tables = TableOptions(MaxRetries, CallTimeout, transport, configureTables);
        var hedges = new StorageHedges(hedgeTime);
        tables.AddPolicy(hedges.TableListener, HttpPipelinePosition.PerRetry);
        var urgentTransport = Transport(options.MaxConnections, connect);
        var singleAttemptTables = TableOptions(maxRetries: 0, SingleAttemptTimeout, urgentTransport, configureTables);
        var journalTables = TableOptions(maxRetries: 0, CallTimeout, urgentTransport, configureTables);
        var blobs = BlobOptions(MaxRetries, transport);
        var singleAttempt = BlobOptions(maxRetries: 0, transport);
        configureBlobs(blobs);
        configureBlobs(singleAttempt);
        blobs.RetryPolicy ??= new BlobRetryPolicy(blobs.Retry);
        if (!string.IsNullOrWhiteSpace(options.ConnectionString))
        {
            return WithKey(options, tables, singleAttemptTables, journalTables, blobs, singleAttempt, hedges, setUpWitness);
        }

        var blobUri = Endpoint(options.BlobServiceUri, nameof(StorageOptions.BlobServiceUri), "blob");
        var tableUri = Endpoint(options.TableServiceUri, nameof(StorageOptions.TableServiceUri), "table");
        identity ??= string.IsNullOrWhiteSpace(options.ClientId)
            ? new DefaultAzureCredential(new DefaultAzureCredentialOptions { Transport = otherHosts })
            : new ManagedIdentityCredential(ManagedIdentityId.FromUserAssignedClientId(options.ClientId));
        var credential = retryTokenFailures ? new SharedTokens(new TokenFaults(identity), TimeProvider.System) : identity;
        return new BatonStorage(
            new TableServiceClient(tableUri, credential, tables),
            new TableServiceClient(tableUri, credential, singleAttemptTables),
            new TableServiceClient(tableUri, credential, journalTables),
            new BlobServiceClient(blobUri, credential, blobs),
            new BlobServiceClient(blobUri, credential, singleAttempt),
            hedges,
            setUpWitness)
        {
            Identity = credential,
        };
    }

    private static BatonStorage WithKey(
        StorageOptions options,
        TableClientOptions tables,
        TableClientOptions singleAttemptTables,
        TableClientOptions journalTables,
        BlobClientOptions blobs,
        BlobClientOptions singleAttempt,
        StorageHedges hedges,
        StorageClientSetup setUpWitness)
    {
        if (options.BlobServiceUri is not null || options.TableServiceUri is not null)
        {
            throw new InvalidOperationException(
                "Setting 'Storage:ConnectionString' and 'Storage:BlobServiceUri'/'Storage:TableServiceUri' exclude each other: "
                + "set only one of them.");
        }

        // The table client takes "localhost" for the emulator of Cosmos DB, and merges rows in its way.
        // The emulator of Azure Storage refuses that in a transaction.
        var forTables = options.ConnectionString!.Replace("//localhost:", "//127.0.0.1:", StringComparison.OrdinalIgnoreCase);
        string reason;
        try
        {
            return new BatonStorage(
                new TableServiceClient(forTables, tables),
                new TableServiceClient(forTables, singleAttemptTables),
                new TableServiceClient(forTables, journalTables),
                new BlobServiceClient(options.ConnectionString, blobs),
                new BlobServiceClient(options.ConnectionString, singleAttempt),
                hedges,
                setUpWitness);
        }
        catch (FormatException failure)
        {
            // A key that is not base64, or an endpoint that is no address.
            reason = failure.Message;
        }
        catch (Exception failure) when (failure is ArgumentException or InvalidOperationException)
        {
            // These may quote the text, which has the key in it: neither their words nor the exception go further.
            reason = "A part is missing or appears twice.";
        }

        throw new InvalidOperationException(
            $"Setting 'Storage:ConnectionString' cannot be used. {reason} It must be name=value parts separated by ';': "
            + "AccountName and AccountKey, and for an account outside Azure also BlobEndpoint and TableEndpoint.");
    }

    private static Uri Endpoint(Uri? given, string name, string service)
    {
        if (given is null)
        {
            throw new InvalidOperationException(
                $"Setting 'Storage:{name}' is missing: set 'Storage:ConnectionString', or both endpoints (https://<account>.{service}.core.windows.net).");
        }

        return given is { IsAbsoluteUri: true, Scheme: "https" }
            ? given
            : throw new InvalidOperationException($"Setting 'Storage:{name}' is '{given}': an identity needs an absolute https address.");
    }

    // One for the single-attempt tables, and one for everything else: each client's own would multiply the bound.
    private static HttpClientTransport Transport(int maxConnections, StorageConnector? connect)
    {
        if (maxConnections is < 1 or > MostConnections)
        {
            throw new InvalidOperationException($"Setting 'Storage:{nameof(StorageOptions.MaxConnections)}' is {maxConnections}; it must be 1 to {MostConnections}.");
        }

        return Over(new SocketsHttpHandler
        {
            ConnectCallback = connect is null ? null : (context, ct) => connect(context.DnsEndPoint, ct),
            AllowAutoRedirect = false,
            UseCookies = false,
            MaxConnectionsPerServer = maxConnections,
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),

            // An account that moves to another address is followed.
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            ConnectTimeout = TimeSpan.FromSeconds(5),
        });
    }

    /// <summary>The transport of every client. The pipeline bounds each call itself.</summary>
    internal static HttpClientTransport Over(HttpMessageHandler connections) => new(new HttpClient(new ConnectFaults(connections)) { Timeout = Timeout.InfiniteTimeSpan });

    private static TableClientOptions TableOptions(
        int maxRetries, TimeSpan timeout, HttpPipelineTransport transport, Action<TableClientOptions>? configure)
    {
        var options = new TableClientOptions { Transport = transport };
        SetPace(options.Retry, maxRetries, timeout);
        options.AddPolicy(new MissingTablePolicy(), HttpPipelinePosition.PerCall);
        configure?.Invoke(options);
        options.RetryPolicy ??= new TableRetryPolicy(options.Retry);
        return options;
    }

    private static BlobClientOptions BlobOptions(int maxRetries, HttpPipelineTransport transport)
    {
        var options = new BlobClientOptions { Transport = transport };
        SetPace(options.Retry, maxRetries, CallTimeout);
        return options;
    }

    // For a control plane that must decide within a second: short delays, few attempts.
    private static void SetPace(RetryOptions retry, int maxRetries, TimeSpan timeout)
    {
        retry.Mode = RetryMode.Exponential;
        retry.MaxRetries = maxRetries;
        retry.Delay = TimeSpan.FromMilliseconds(50);
        retry.MaxDelay = TimeSpan.FromSeconds(2);
        retry.NetworkTimeout = timeout;
    }
}
