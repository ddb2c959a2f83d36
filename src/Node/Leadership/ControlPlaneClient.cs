using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Time;
using Baton.Edge.Connections;
using Baton.Edge.Settings;
using Baton.Node.Settings;
using Baton.Node.Status;
using Microsoft.Extensions.Options;

namespace Baton.Node.Leadership;

/// <summary>This node's calls to its control plane. One attempt each: whoever calls knows whether and when another is right.</summary>
internal sealed class ControlPlaneClient
{
    /// <summary>Joining again makes what this node has opened since void, so a slow answer is waited for.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(15);

    private const string CdcPath = "api/cdc-tasks";
    private const string TopicChannelsPath = "api/topics/channels";

    private readonly HttpClient _http;
    private readonly TimeSpan _timeout;
    private readonly string _nodePath;
    private readonly AuthenticationHeaderValue _clusterSecret;
    private readonly NodeMetrics _metrics;
    private readonly TimeProvider _time;
    private long _retainDeletedMs = DeletedTopicChannels.DefaultRetainMs;

    public ControlPlaneClient(
        HttpClient http,
        IOptions<NodeSettings> node,
        IOptions<ClusterSettings> cluster,
        IOptions<ControlPlaneSettings> controlPlane,
        NodeMetrics metrics,
        TimeProvider time)
    {
        (_http, _metrics, _time) = (http, metrics, time);
        _clusterSecret = new AuthenticationHeaderValue("Bearer", cluster.Value.Secret);
        _http.BaseAddress = controlPlane.Value.Url!.AsFolder();
        _http.Timeout = Timeout.InfiniteTimeSpan;
        _timeout = TimeSpan.FromMilliseconds(node.Value.ControlPlaneTimeoutMs);
        _http.DefaultRequestHeaders.Add("x-functions-key", controlPlane.Value.Key);
        _nodePath = $"api/nodes/{node.Value.Id}";
    }

    /// <summary>How long the control plane retains the logs of deleted topics, as of the last join or deletion.</summary>
    public TimeSpan RetainDeleted => TimeSpan.FromMilliseconds(Volatile.Read(ref _retainDeletedMs));

    /// <summary>Joins or rejoins; everything this node held before is void.</summary>
    public async Task<JoinNodeResponse> JoinAsync(JoinNodeRequest request, CancellationToken ct)
    {
        var answer = await CountedAsync("join", SendAsync<JoinNodeResponse>(HttpMethod.Put, _nodePath, request, JoinTimeout, a => AreWhole(a.Assignments), ct));
        _metrics.HeartbeatTaken();
        Volatile.Write(ref _retainDeletedMs, answer.RetainDeletedMs ?? DeletedTopicChannels.DefaultRetainMs);
        return answer;
    }

    /// <summary>Says that this node leaves and what it still serves, and hears what others have taken over.</summary>
    public Task<HeartbeatResponse> LeaveAsync(HeartbeatRequest request, CancellationToken ct) => CountedAsync(
        "leave",
        SendAsync<HeartbeatResponse>(
            HttpMethod.Post, $"{_nodePath}/heartbeat", request with { Leaving = true }, _timeout, a => AreWhole(a.Assignments), ct));

    /// <summary>Says that a record of a broadcast is durable. Repeating it changes nothing.</summary>
    public async Task AckBroadcastAsync(long broadcastId, BroadcastAckRequest request, CancellationToken ct)
    {
        using var limit = new Deadline(_timeout, _time, ct);
        using var answer = await CountedAsync("ack", SendAsync(HttpMethod.Post, $"api/broadcasts/{broadcastId}/acks", request, limit.Token, ct));
    }

    /// <summary>Creates the channels of topics' partitions, and answers them with their leaders. Repeating it changes nothing.</summary>
    public Task<TopicChannelsResponse> CreateTopicChannelsAsync(CreateTopicChannelsRequest request, CancellationToken ct) =>
        CountedAsync("topic-channels", SendAsync<TopicChannelsResponse>(HttpMethod.Post, TopicChannelsPath, request, JoinTimeout, c => c.Channels?.All(channel => channel is { Name: not null, Replicas: not null }) == true, ct));

    /// <summary>Takes channels of deleted topics out of the cluster. Repeating it changes nothing.</summary>
    public async Task<DeletedTopicChannels> DeleteTopicChannelsAsync(DeleteTopicChannelsRequest request, CancellationToken ct)
    {
        var response = await CountedAsync(
            "topic-channels",
            SendAsync<DeletedTopicChannels>(HttpMethod.Delete, TopicChannelsPath, request, JoinTimeout, c => c.Deleted is not null, ct));
        Volatile.Write(ref _retainDeletedMs, response.RetainDeletedMs ?? DeletedTopicChannels.DefaultRetainMs);
        return response;
    }

    /// <summary>What the channels of this cluster send to which others, with the tokens that it takes.</summary>
    public Task<CdcTasksView> CdcTasksAsync(CancellationToken ct) => CountedAsync(
        "cdc-tasks",
        SendAsync<CdcTasksView>(HttpMethod.Get, CdcPath, null, _timeout, t => t.Tasks?.All(task => task is { Channel: not null, TargetCluster: not null, TargetChannel: not null, Uri: not null }) == true, ct));

    /// <summary>Says what the leader of a source channel learnt. Repeating it changes nothing.</summary>
    public async Task ReportCdcAsync(string channel, string targetCluster, CdcReport report, CancellationToken ct)
    {
        using var limit = new Deadline(_timeout, _time, ct);
        using var answer = await CountedAsync("cdc-report", SendAsync(HttpMethod.Post, $"{CdcPath}/{channel}/{targetCluster}/report", report, limit.Token, ct));
    }

    /// <summary>The witness, as the control plane reads it now; null if there is none, or it cannot.</summary>
    public async Task<Core.Witness.WitnessRecord?> WitnessAsync(TimeSpan timeout, CancellationToken ct)
    {
        var call = SendAsync<Core.Mirror.MirrorStatus>(HttpMethod.Get, "api/mirror", null, timeout, _ => true, ct);
        return (await CountedAsync("witness", call)).Witness?.Record;
    }

    /// <summary>Reports that another cluster was promoted in this one's place. Repeating it changes nothing.</summary>
    public async Task ReportSupersessionAsync(Core.Mirror.SupersessionReport report, CancellationToken ct)
    {
        using var limit = new Deadline(_timeout, _time, ct);
        using var response = await CountedAsync("supersession", SendAsync(HttpMethod.Post, "api/supersession", report, limit.Token, ct));
    }

    private static bool AreWhole(IReadOnlyList<Assignment>? assignments) => assignments?.All(a => a is { Channel: not null, Role: not null }) == true;

    private async Task<T> CountedAsync<T>(string name, Task<T> call)
    {
        try
        {
            var answer = await call;
            _metrics.ControlPlaneCalled(name, answered: true);
            return answer;
        }
        catch (ControlPlaneException)
        {
            _metrics.ControlPlaneCalled(name, answered: false);
            throw;
        }
    }

    /// <summary>The answer's body. One that lacks what <paramref name="isWhole"/> asks for is no answer: nothing may be closed, and no loop may end, because of it.</summary>
    private async Task<T> SendAsync<T>(HttpMethod method, string path, object? body, TimeSpan timeout, Func<T, bool> isWhole, CancellationToken ct)
    {
        using var limit = new Deadline(timeout, _time, ct);
        using var answer = await SendAsync(method, path, body, limit.Token, ct);
        return await ReadAsync(answer, $"{method} {path}", isWhole, ct);
    }

    private static async Task<T> ReadAsync<T>(HttpResponseMessage answer, string call, Func<T, bool> isWhole, CancellationToken ct)
    {
        try
        {
            return await answer.Content.ReadFromJsonAsync<T>(BatonJson.Options, ct) is { } whole && isWhole(whole)
                ? whole
                : throw new ControlPlaneException($"{call} returned an incomplete response", answer.StatusCode);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new ControlPlaneException($"{call} returned unexpected JSON", answer.StatusCode, e);
        }
    }

    /// <summary>The successful answer, read to its end.</summary>
    /// <exception cref="ControlPlaneException">No answer within the limit, or an error.</exception>
    private async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, object? body, CancellationToken limit, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative));

        // Operators have the function key too. The secret proves that the caller is a node.
        request.Headers.Authorization = _clusterSecret;
        if (body is not null)
        {
            // Buffered, so that a Content-Length goes out: the Functions host loses chunked bodies.
            request.Content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(body, body.GetType(), BatonJson.Options));
            request.Content.Headers.ContentType = new("application/json");
        }

        HttpResponseMessage answer;
        try
        {
            answer = await _http.SendAsync(request, limit);
        }
        catch (HttpRequestException e)
        {
            throw new ControlPlaneException($"{method} {path} failed: {e.Message}", null, e);
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new ControlPlaneException($"{method} {path} timed out", null, e);
        }

        if (answer.IsSuccessStatusCode)
        {
            return answer;
        }

        using (answer)
        {
            var problem = await ProblemOfAsync(answer, ct);
            throw new ControlPlaneException(
                $"{method} {path} responded {(int)answer.StatusCode}: {problem?.Detail ?? "no detail"}", answer.StatusCode)
            {
                IsConflict = answer.StatusCode == HttpStatusCode.Conflict && problem?.Code == nameof(ApiErrorCode.Conflict),
                IdHeldBy = problem?.HeldBy,
            };
        }
    }

    private static async Task<Problem?> ProblemOfAsync(HttpResponseMessage answer, CancellationToken ct)
    {
        try
        {
            return await answer.Content.ReadFromJsonAsync<Problem>(BatonJson.Options, ct);
        }
        catch (Exception e) when (e is JsonException or HttpRequestException or InvalidOperationException)
        {
            return null;
        }
    }
}

/// <summary>A call to the control plane did not succeed.</summary>
internal sealed class ControlPlaneException(string message, HttpStatusCode? status, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The status it answered, or null when there was no answer.</summary>
    public HttpStatusCode? Status { get; } = status;

    /// <summary>It is a 409 of the control plane's own, and not of something that stands before it.</summary>
    public bool IsConflict { get; init; }

    /// <summary>
    /// With such a 409 to a join: where the other process answers that has this node's id. Null where that is not the reason.
    /// </summary>
    public Uri? IdHeldBy { get; init; }
}
