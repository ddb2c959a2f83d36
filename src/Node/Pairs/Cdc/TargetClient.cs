using System.Net;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Edge.Connections;
using Baton.Edge.Peers;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Cdc;

/// <summary>HTTP to other clusters. No proxy, no cookies, and no redirects: a token goes to the address that the configuration gives, and to the nodes that are named there.</summary>
internal sealed class TargetHttp(IOptions<CdcSettings> settings, Connector connector, TimeProvider time) : IDisposable
{
    /// <summary>Bytes of an answer; the routes of a thousand channels take a tenth of it.</summary>
    private const int MaxAnswerBytes = 4 * 1024 * 1024;

    public PeerClient Client { get; } = new(
        connector.CreateHandler(new ConnectionOptions { ConnectTimeout = TimeSpan.FromMilliseconds(settings.Value.RequestTimeoutMs) }),
        time)
    {
        MaxResponseBytes = MaxAnswerBytes,
    };

    public void Dispose() => Client.Dispose();
}

/// <summary>One task's calls to its target. It keeps who leads the channel there, and asks anew after whatever went wrong. Used by one caller at a time; no call throws but by its token.</summary>
/// <param name="http">The connections.</param>
/// <param name="task">What is sent, to whom.</param>
/// <param name="clusterId">This cluster.</param>
/// <param name="timeout">What one call may take.</param>
internal sealed class TargetClient(TargetHttp http, CdcTaskView task, string clusterId, TimeSpan timeout)
{
    /// <summary>How often one request follows a hint to another node before the route is asked again.</summary>
    private const int MaxHops = 2;

    private const int MaxReasonLength = 500;

    private Uri? _leader;
    private Uri? _lastLeader;

    /// <summary>Sends records to the leader of the target channel; none only asks how far it is.</summary>
    /// <param name="records">The records.</param>
    /// <param name="followed">With none: how far this cluster once followed that channel.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<TargetAnswer> ReplicateAsync(IReadOnlyList<ReadMessage> records, ReplicateCheckpoint? followed, CancellationToken ct)
    {
        if (_leader is null && await FindLeaderAsync(ct) is { } problem)
        {
            return problem;
        }

        var request = new ReplicateRequest(clusterId, task.Channel, records) { Followed = followed };
        TargetAnswer answer;
        for (var hops = 0; ; hops++)
        {
            (answer, var hint) = await PostAsync(_leader!, request, records.Count, ct);
            if (hint is null || hint == _leader || hops == MaxHops)
            {
                break;
            }

            _leader = hint;
        }

        // Who only has too much to do still leads. Who takes nothing may have been replaced without knowing it, and would say the same for ever; or something else has its address by now.
        var leads = answer.Outcome is TargetOutcome.Taken or TargetOutcome.Departed || answer.Kind == "overloaded";
        if (leads || answer.Kind == "refused")
        {
            _lastLeader = _leader;
        }

        if (!leads)
        {
            _leader = null;
        }

        return answer;
    }

    /// <summary>Null where a leader is known now.</summary>
    private async Task<TargetAnswer?> FindLeaderAsync(CancellationToken ct)
    {
        if (AddressOf(task.Uri) is not { } address)
        {
            return TargetAnswer.Wrong($"the address of cluster {task.TargetCluster} is neither http nor https");
        }

        var problem = await CallAsync(
            address,
            PeerRequest.Of(PairRoutes.ReadRouteOfTarget, timeout),
            response =>
            {
                if (response.Status != HttpStatusCode.OK)
                {
                    return Classify(address, response).Answer;
                }

                var route = response.Read<RouteView>();
                if (route.Channels is null || !route.Channels.TryGetValue(task.TargetChannel, out var entry)
                    || entry is not { Endpoint.IsAbsoluteUri: true })
                {
                    return TargetAnswer.Retry(
                        "no_leader", $"cluster {task.TargetCluster} reports no leader for channel {task.TargetChannel}");
                }

                _leader = entry.Endpoint;
                return null;
            },
            ct);
        if (problem is { Outcome: TargetOutcome.Retry } && _lastLeader is not null)
        {
            // Nodes serve on while their control plane is away.
            (_leader, _lastLeader) = (_lastLeader, null);
            return null;
        }

        return problem;
    }

    private async Task<(TargetAnswer Answer, Uri? Hint)> PostAsync(Uri leader, ReplicateRequest request, int records, CancellationToken ct)
    {
        Uri? hint = null;
        var answer = await CallAsync(
            leader,
            PeerRequest.Of(PeerRoutes.Replicate.At(task.TargetChannel).Sending(request), timeout),
            response =>
            {
                if (response.Status == HttpStatusCode.OK)
                {
                    return response.Read<ReplicateResponse>() is var taken && taken.Appended + taken.Ignored == records
                        ? TargetAnswer.Taken(taken)
                        : TargetAnswer.Retry(
                            "nonsense", $"the response of {leader.Authority} does not account for the {records} records sent");
                }

                (var problem, hint) = Classify(leader, response);
                return problem;
            },
            ct);
        return (answer!, hint);
    }

    private async Task<TargetAnswer?> CallAsync(
        Uri address, PeerRequest request, Func<PeerResponse, TargetAnswer?> read, CancellationToken ct)
    {
        try
        {
            return read(await http.Client.OtherCluster(address, task.Token).CallAsync(request, ct));
        }
        catch (PeerCallException e) when (e.Fault == PeerFault.TimedOut)
        {
            return TargetAnswer.Retry("timeout", $"no response from {address.Authority} within {timeout.TotalMilliseconds} ms");
        }
        catch (PeerCallException e)
        {
            return TargetAnswer.Retry(e.Fault == PeerFault.Unreachable ? "unreachable" : "nonsense", e.Message);
        }
        catch (NotSupportedException)
        {
            return TargetAnswer.Retry("nonsense", $"the address of the leader at {address.Authority} is neither http nor https");
        }
        catch (FormatException)
        {
            // Its message would quote the token.
            return TargetAnswer.Wrong($"the token of cluster {task.TargetCluster} cannot be sent in a header");
        }
    }

    private (TargetAnswer Answer, Uri? Hint) Classify(Uri address, PeerResponse response)
    {
        var (status, problem) = ((int)response.Status, response.ReadProblem());
        var reason = $"{address.Authority} responded {status}: {Short(problem?.Detail ?? "no detail")}";
        return (status switch
        {
            401 or 403 => TargetAnswer.Refused("unauthorized", $"{reason} (the token of cluster {task.TargetCluster} in the configuration must be its Cluster:ReplicationSecret)"),
            409 when problem?.Departure is { From: not null } departure && IsOfThisTask(departure) => new TargetAnswer(TargetOutcome.Departed, "departed", reason) { Departure = departure },
            409 => TargetAnswer.Refused("refused", reason),
            421 => TargetAnswer.Retry("not_leader", reason),
            408 => TargetAnswer.Retry("timeout", reason),
            429 => TargetAnswer.Retry("overloaded", reason, response.RetryAfter),
            >= 500 => TargetAnswer.Retry("unavailable", reason, response.RetryAfter),
            _ => TargetAnswer.Wrong(reason),
        }, status == 421 && problem?.Leader?.Endpoint is { IsAbsoluteUri: true } hint ? hint : null);
    }

    // A departure ends the task for good, so one that is about something else is a refusal like any other.
    private bool IsOfThisTask(ReplicateDeparture departure) =>
        string.Equals(departure.By, task.TargetCluster, StringComparison.Ordinal)
        && string.Equals(departure.From.ClusterId, clusterId, StringComparison.Ordinal)
        && string.Equals(departure.From.Channel, task.Channel, StringComparison.Ordinal);

    private static string Short(string text) => text.Length <= MaxReasonLength ? text : text[..MaxReasonLength];

    /// <summary>host:port means https.</summary>
    private static Uri? AddressOf(string text)
    {
        var absolute = text.Contains("://", StringComparison.Ordinal) ? text : "https://" + text;
        return Uri.TryCreate(absolute, UriKind.Absolute, out var uri) && uri.IsHttp() ? uri.AsFolder() : null;
    }
}
