using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime;
using Baton.Edge.Jobs;
using Baton.Gateway.Cluster;

namespace Baton.Gateway.Access;

/// <summary>
/// Follows a part of the metadata by a long poll at its leader, or at another node while that fails. It bypasses the forwarder, whose
/// retries make nodes read the route from storage.
/// </summary>
internal sealed class MetadataPoll(RouteTable routes, TimeProvider time, Random random)
{
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(20);

    /// <summary>Short: a follower may lag, so the leader is soon tried again.</summary>
    private static readonly TimeSpan FollowerWait = TimeSpan.FromSeconds(2);

    private static readonly ExponentialBackoff Backoff = new(FirstMs: 50, MaxMs: 2_000);

    /// <summary>Waits at a node for a change, and returns whether there was one.</summary>
    public delegate Task<bool> Read(RouteEntry node, TimeSpan wait, CancellationToken ct);

    public Job JobFor(string name, string subject, Read readAsync) => new(
        name,
        $"Check that the gateway reaches the nodes. The last known {subject} stay in force meanwhile.",
        run => PollAsync(run, readAsync))
    {
        Interval = TimeSpan.Zero,
        Backoff = Backoff,
    };

    private async Task PollAsync(JobRun run, Read readAsync)
    {
        var newer = routes.Superseded;
        var leader = run.Retries % 2 == 0 && routes.Find(MetadataChannel.Name) is { Leader: not null } led ? led : null;
        if ((leader ?? routes.AnyNode(random.Next())) is not { } asked)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(run.Token, newer);
            await run.IdleAsync(Task.WhenAny(Task.Delay(Timeout.InfiniteTimeSpan, time, either.Token)));
            return;
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(run.Token, asked.Left);
        var (began, wait) = (time.GetTimestamp(), leader is null ? FollowerWait : LeaderWait);
        try
        {
            if (!await readAsync(asked.Leader!, wait, end.Token) && time.GetElapsedTime(began) < wait / 2)
            {
                run.BackOff();
            }
        }
        catch (Exception) when (end.IsCancellationRequested)
        {
            // The node has left the route, and the next poll asks another.
        }
    }
}
