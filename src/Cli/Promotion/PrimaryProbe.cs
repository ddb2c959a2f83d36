using System.Net;
using System.Net.Sockets;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Promotion;

/// <summary>
/// Finds out whether the primary is gone. An idle function app in Azure is scaled to zero and takes up to 30 s to start; meanwhile its
/// host holds requests or responds with 5xx. So only a refused connection, an unknown host or a definite response ends the probe early.
/// </summary>
internal static class PrimaryProbe
{
    /// <summary>Above the longest cold start.</summary>
    public const int DefaultTimeoutSeconds = 40;

    private static readonly TimeSpan NoticeAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    /// <summary>Probes until the result is definite or <paramref name="timeout"/> has passed, and says so if that takes long.</summary>
    /// <returns>Whether the primary is gone, and the finding in words.</returns>
    public static async Task<(bool IsGone, string Detail)> RunAsync(
        Asked asked, ReplicateCluster primary, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(timeout, Machine.Time, cancellationToken);
        var name = $"{primary.ClusterId} at {primary.Uri}";
        var probe = RespondsAsync(asked.Cluster, primary, limit.Token);
        if (await Task.WhenAny(probe, Task.Delay(NoticeAfter, Machine.Time, CancellationToken.None)) != probe)
        {
            asked.Say($"Waiting for {name}, which may be starting, for up to {timeout.TotalSeconds:0} s.");
        }

        try
        {
            return await probe ? (false, $"{name} is reachable: `baton switchover` loses nothing") : (true, $"{name} is unreachable");
        }
        catch (HttpRequestException e) when (ConnectFaults.IsTlsRejection(e))
        {
            return (false, $"{name} may be running, but failed the TLS handshake: {e.GetBaseException().Message}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (true, $"{name} did not respond within {timeout.TotalSeconds:0} s");
        }
    }

    private static async Task<bool> RespondsAsync(ClusterApi cluster, ReplicateCluster primary, CancellationToken limit)
    {
        if (OtherCluster.HealthAddress(primary) is not { Scheme: "http" or "https" } health)
        {
            return false;
        }

        while (true)
        {
            try
            {
                using var response = await cluster.GetAnonymousAsync(health, limit);
                if (response.StatusCode is not (HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests
                    or >= HttpStatusCode.InternalServerError))
                {
                    return await OtherCluster.RoleInAsync(response, primary, limit) is not null;
                }
            }
            catch (HttpRequestException e) when (e.InnerException is SocketException
            {
                SocketErrorCode: SocketError.ConnectionRefused or SocketError.HostNotFound or SocketError.NoData,
            })
            {
                return false;
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !ConnectFaults.IsTlsRejection(e))
            {
                // A connection that timed out or was reset proves nothing. Once the limit has passed, the backoff throws.
            }

            await Task.Delay(Backoff, Machine.Time, limit);
        }
    }
}
