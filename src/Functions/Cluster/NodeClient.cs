using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Http;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Recovery;
using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Connections;
using Baton.Edge.Telemetry;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster;

/// <summary>Why a call to a node failed.</summary>
internal enum NodeCallFailure
{
    /// <summary>The connection was refused, was reset or timed out, or the host is unknown. The node is probably down.</summary>
    Unreachable,

    /// <summary>Connected, but no response in time. The outcome is unknown.</summary>
    TimedOut,

    /// <summary>The response is an error.</summary>
    Refused,

    /// <summary>The TLS handshake was rejected, as for an untrusted certificate. Nothing was sent, and the node may be healthy.</summary>
    Tls,
}

/// <summary>A failed call to a node.</summary>
internal sealed class NodeCallException(NodeCallFailure failure, string message, Problem? problem = null, Exception? innerException = null)
    : Exception(message, innerException)
{
    public NodeCallFailure Failure { get; } = failure;

    /// <summary>The node's error response, if it sent one.</summary>
    public Problem? Problem { get; } = problem;

    /// <summary>The HTTP status, where the request as a whole was refused.</summary>
    public int? Status { get; init; }

    /// <summary>The reason of the node's error, if it has one.</summary>
    public ErrorReason? Reason => Problem?.Reason;

    public bool Is(ApiErrorCode code) => Problem?.Code == code.ToString();
}

/// <summary>
/// Control calls to nodes. Each throws <see cref="NodeCallException"/> if it fails or its outcome is unknown. None is retried, since only
/// the caller knows what a repeat costs.
/// </summary>
internal sealed class NodeClient(HttpClient http, ClusterOptions cluster, TimeProvider time) : IDisposable
{
    /// <summary>
    /// Bounds the control messages in flight, so that thousands of broadcasts do not open as many connections. Only activities wait here,
    /// and the host bounds those. Open hints and status requests never wait, because the fast path sends them.
    /// </summary>
    public const int MaxControlCalls = 64;

    private const int MaxIdentityBytes = 16 * 1024;

    private readonly SemaphoreSlim _controlCalls = new(MaxControlCalls);

    /// <summary>Bounds the time to recognise a host that drops packets.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    public static readonly ConnectionOptions Connections =
        new() { ConnectTimeout = ConnectTimeout, TimesHandshake = false, Lifetime = TimeSpan.FromMinutes(2) };

    /// <summary>Long, because a node flushes its pending reports to the control plane before it responds.</summary>
    public static readonly TimeSpan ControlTimeout = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Tells a node to lead a channel at a term. It is only a hint: the stored state decides.</summary>
    public Task OpenAsync(Uri endpoint, string channel, OpenChannelRequest body, TimeSpan timeout, CancellationToken cancellationToken) =>
        SendAsync(endpoint, PeerRoutes.OpenChannel.At(channel).Sending(body), timeout, cancellationToken);

    /// <summary>One hint for any number of channels. The node responds at once and opens them afterwards.</summary>
    public Task OpenManyAsync(Uri endpoint, OpenChannelsRequest body, TimeSpan timeout, CancellationToken cancellationToken) =>
        SendAsync(endpoint, PeerRoutes.OpenChannels.Sending(body), timeout, cancellationToken);

    /// <summary>Makes a node stop responding for some seconds, for a drill.</summary>
    public Task OutageAsync(Uri endpoint, OutageRequest body, CancellationToken cancellationToken) =>
        SendAsync(endpoint, PeerRoutes.BeginOutage.Sending(body), StatusTimeout, cancellationToken);

    /// <summary>Identifies the process at an address. It may be anybody, so no secret is sent and the response is bounded.</summary>
    public async Task<ProcessIdentity> HealthAsync(Uri endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(endpoint, StatusRoutes.ReadHealthOfProcess.RelativeTarget));
        return Read<ProcessIdentity>(await SendAsync(request, timeout, MaxIdentityBytes, cancellationToken));
    }

    /// <summary>Appends one vchannel's copy of a broadcast. Idempotent by broadcast id and vchannel.</summary>
    public async Task<ControlResponse> ControlAsync(Uri endpoint, string channel, ControlRequest body, CancellationToken cancellationToken)
    {
        await _controlCalls.WaitAsync(cancellationToken);
        try
        {
            var route = PeerRoutes.AppendControl.At(channel).Sending(body);
            return await CallAsync(endpoint, route, cancellationToken);
        }
        finally
        {
            _controlCalls.Release();
        }
    }

    public Task<ChannelStatus> StatusAsync(Uri endpoint, string channel, CancellationToken cancellationToken) =>
        CallAsync(endpoint, StatusRoutes.ReadChannelStatus.At(channel), StatusTimeout, cancellationToken);

    /// <summary>What a node knows that it cannot serve.</summary>
    public async Task<ServiceProblem[]> ProblemsAsync(Uri endpoint, CancellationToken cancellationToken) =>
        Read<ServiceProblem[]>(await SendAsync(endpoint, StatusRoutes.ReadProblems, StatusTimeout, cancellationToken));

    /// <summary>Has a node collect the history of its cluster, or of another.</summary>
    public Task<ClusterHistory> ClusterHistoryAsync(Uri endpoint, ClusterHistoryRequest body, CancellationToken cancellationToken) =>
        CallAsync(endpoint, MirrorRoutes.MirrorClusterHistory.Sending(body), cancellationToken);

    /// <summary>Has the metadata leader change which topics have RPO 0.</summary>
    public Task<SyncTopicsChanged> SyncTopicsAsync(Uri endpoint, SyncTopicsChange body, CancellationToken cancellationToken) =>
        CallAsync(endpoint, MirrorRoutes.MirrorSyncTopics.Sending(body), cancellationToken);

    /// <summary>Tells a node that no secondary was promoted.</summary>
    public Task<MirrorRoleView> ConfirmPrimaryAsync(Uri endpoint, CancellationToken cancellationToken) =>
        CallAsync(endpoint, MirrorRoutes.MirrorConfirmPrimary, cancellationToken);

    /// <summary>Has a node run its part of the region drill.</summary>
    public Task<NodeProbeResult> ProbeAsync(Uri endpoint, NodeProbeRequest body, CancellationToken cancellationToken) =>
        CallAsync(endpoint, MirrorRoutes.MirrorProbe.Sending(body), cancellationToken);

    /// <summary>Starts a step of the node's repair job, or asks how far it is.</summary>
    public Task<RepairView> RepairAsync(Uri endpoint, RepairRequest body, CancellationToken cancellationToken) =>
        CallAsync(endpoint, ReplicaRoutes.Repair.Sending(body), cancellationToken);

    /// <summary>Steps of many recovery sessions. <paramref name="onResult"/> gets each result as soon as it arrives.</summary>
    /// <exception cref="NodeCallException">The outcome of the steps without a result is unknown.</exception>
    public Task ReplicaStepsAsync(
        Uri endpoint, ReplicaStepsRequest body, Action<ReplicaStepResult> onResult, TimeSpan timeout, CancellationToken ct) =>
        SendAsync(endpoint, ReplicaRoutes.RunReplicaSteps.Sending(body), timeout, ct, line => onResult(Read<ReplicaStepResult>(line)));

    /// <summary>The retained range of a channel's log, as its leader knows it, and the record at <paramref name="lsn"/>.</summary>
    public Task<ChannelHistoryResponse> HistoryAsync(
        Uri endpoint, string channel, long? lsn, bool verifySnapshot, CancellationToken cancellationToken)
    {
        var route = ReplicaRoutes.ReadHistory.At(channel).WithEscaped(InQuery.Lsn, $"{lsn}").With(InQuery.VerifySnapshot, verifySnapshot);
        return CallAsync(endpoint, route, cancellationToken);
    }

    /// <summary>Calls any route, with <see cref="ControlTimeout"/>.</summary>
    public Task<T> CallAsync<T>(Uri endpoint, HttpRoute<T> route, CancellationToken cancellationToken) =>
        CallAsync(endpoint, route, ControlTimeout, cancellationToken);

    public async Task<T> CallAsync<T>(Uri endpoint, HttpRoute<T> route, TimeSpan timeout, CancellationToken cancellationToken) =>
        Read<T>(await SendAsync(endpoint, route, timeout, cancellationToken));

    /// <inheritdoc />
    public void Dispose() => _controlCalls.Dispose();

    private async Task<byte[]> SendAsync(
        Uri endpoint, HttpRoute route, TimeSpan timeout, CancellationToken cancellationToken, Action<byte[]>? onLine = null)
    {
        using var request = new HttpRequestMessage(route.Method, new Uri(endpoint, route.RelativeTarget));
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", cluster.Secret);
        if (FailoverTrace.Current is { Id: { } span })
        {
            // HttpClient would otherwise send the id of its own span, which is not exported.
            request.Headers.Add(FailoverTrace.Header, span);
        }

        if (route.Body is { } body)
        {
            request.Content = JsonContent.Create(body, body.GetType(), options: BatonJson.Options);
        }

        return await SendAsync(request, timeout, int.MaxValue, cancellationToken, onLine);
    }

    private async Task<byte[]> SendAsync(
        HttpRequestMessage request, TimeSpan timeout, int maxResponseBytes, CancellationToken cancellationToken,
        Action<byte[]>? onLine = null)
    {
        using var over = new CancellationTokenSource(timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, over.Token);
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            if (onLine is not null && response.IsSuccessStatusCode)
            {
                using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(limit.Token));
                while (await lines.ReadLineAsync(limit.Token) is { } line)
                {
                    onLine(Encoding.UTF8.GetBytes(line));
                }

                return [];
            }

            await response.Content.LoadIntoBufferAsync(maxResponseBytes, limit.Token);
            var content = await response.Content.ReadAsByteArrayAsync(limit.Token);
            return response.IsSuccessStatusCode ? content : throw Refused(request, (int)response.StatusCode, content);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            throw new NodeCallException(
                NodeCallFailure.Refused, $"{request.RequestUri}: the response exceeds {maxResponseBytes} bytes", innerException: e);
        }
        catch (HttpRequestException e)
        {
            var failure = ConnectFaults.IsTlsRejection(e) ? NodeCallFailure.Tls : NodeCallFailure.Unreachable;
            throw new NodeCallException(failure, $"{request.RequestUri}: {e.Message}", innerException: e);
        }
        catch (IOException e)
        {
            throw new NodeCallException(NodeCallFailure.Unreachable, $"{request.RequestUri}: {e.Message}", innerException: e);
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            // The handler reports its connect timeout as a cancellation with a TimeoutException inside; ours has none.
            var failure = !limit.IsCancellationRequested && e.InnerException is TimeoutException
                ? NodeCallFailure.Unreachable
                : NodeCallFailure.TimedOut;
            throw new NodeCallException(
                failure, $"{request.RequestUri}: no response within {timeout.TotalMilliseconds:0} ms", innerException: e);
        }
    }

    private static NodeCallException Refused(HttpRequestMessage request, int status, byte[] content)
    {
        Problem? problem = null;
        try
        {
            problem = JsonSerializer.Deserialize<Problem>(content, BatonJson.Options);
        }
        catch (JsonException)
        {
            // Not a node's response, perhaps a proxy's: only the status is known.
        }

        return new NodeCallException(NodeCallFailure.Refused, $"{request.RequestUri}: {status} {problem?.Code}: {problem?.Detail}", problem)
        {
            Status = status,
        };
    }

    /// <summary>Parses a node's response.</summary>
    public static T Read<T>(byte[] content)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(content, BatonJson.Options)
                ?? throw new NodeCallException(NodeCallFailure.Refused, "The node's response is null.");
        }
        catch (JsonException e)
        {
            throw new NodeCallException(NodeCallFailure.Refused, $"The node's response cannot be parsed: {e.Message}", innerException: e);
        }
    }
}
