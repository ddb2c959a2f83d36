using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster.Moves;

/// <summary>
/// Starts a rebalance once a membership change is older than the delay and all replicas are in sync, so that a new node can lead.
/// <para>
/// A join, a failure, a removal and a new leader policy each count as a change. A failure does because a failover elects only the failed
/// node's replicas, and those may all be on two nodes of a large cluster.
/// </para>
/// <para>
/// One row holds the membership, its age, and the last membership handled. Each change is handled once, so an operator's later moves or
/// cancellation stand. A crash between the request and the row's write repeats the request, which finds nothing to move.
/// </para>
/// </summary>
internal sealed class RebalanceSweep(
    ControlPlaneTables tables, ClusterStateStore states, OperationStarter starter, PlacementOptions placement, TimeProvider time)
{
    private const string Row = "members";
    private const string HandledProperty = "Seen";
    private const string MembersProperty = "Members";
    private const string SinceProperty = "Since";

    // A replica that never catches up must not block the other moves.
    private const int LongestWaitInDelays = 10;

    /// <summary>Returns when the next sweep is due, or null if the current membership has been handled.</summary>
    public async Task<TimeSpan?> RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (!placement.AutoRebalance)
        {
            return null;
        }

        var state = (await states.ReadAsync(cancellationToken)).State;
        var (members, now) = ($"{MembersOf(state)} {placement.LeaderPolicy}", time.GetUtcNow());
        var found = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(
            RebalanceRun.OperationId, Row, cancellationToken: cancellationToken);
        var row = found.HasValue ? found.Value! : new TableEntity(RebalanceRun.OperationId, Row);
        if (row.GetString(HandledProperty) == members)
        {
            return null;
        }

        // During a pause, membership changes are maintenance.
        if (state.IsPausedAt(now))
        {
            return state.Pause!.Until - now;
        }

        if (row.GetString(MembersProperty) != members)
        {
            (row[MembersProperty], row[SinceProperty]) = (members, now);
            await tables.Operations.UpsertEntityAsync(row, TableUpdateMode.Replace, cancellationToken);
        }

        var left = row.GetDateTimeOffset(SinceProperty)!.Value + placement.RebalanceDelay - now;
        if (left > TimeSpan.Zero)
        {
            return left > SweepSchedule.Soon ? left : SweepSchedule.Soon;
        }

        if (!IsSettled(state) && -left < (LongestWaitInDelays - 1) * placement.RebalanceDelay)
        {
            return SweepSchedule.Interval;
        }

        if (!RebalancePlanner.Plan(state, placement.LeaderPolicy).IsEmpty)
        {
            await RebalanceStart.RequestAsync(client, starter, cancellationToken);
        }

        row[HandledProperty] = members;
        await tables.Operations.UpsertEntityAsync(row, TableUpdateMode.Replace, cancellationToken);
        return null;
    }

    // The hash is stored, so a release that changes it for healthy nodes starts a rebalance in every cluster.
    private static string MembersOf(ClusterState state)
    {
        var members = state.Nodes.Where(n => n.Value.RemovedAt is null)
            .OrderBy(n => n.Key, StringComparer.Ordinal)
            .Select(n => string.Create(CultureInfo.InvariantCulture, $"{n.Key} {n.Value.Incarnation}{(n.Value.Failed ? " failed" : "")}"));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', members))));
    }

    private static bool IsSettled(ClusterState state) => state.Channels.Values.All(c =>
        c.Leader is null || c.Replicas.All(
            r => r.State == ReplicaProgress.InSync || state.Nodes.GetValueOrDefault(r.NodeId) is not { IsCandidate: true }));
}
