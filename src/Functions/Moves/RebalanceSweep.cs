using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Topology;

namespace Baton.Functions.Moves;

/// <summary>
/// Asks for a rebalance once a change of the members is older than the delay and every copy has come in sync, which is what a new node's
/// channels need to be led by it.
/// <para>
/// Members are nodes in their incarnations: a node that joins changes them, one that fails does not until it joins again or is removed. A
/// row says since when they are as they are, and which were done with: each change is looked at once, so what an operator has moved since,
/// or did not want to move, stays as it is. A crash after the request and before that is kept: it is asked for again, and finds nothing to
/// move. A new leader policy counts as a change of the members.
/// </para>
/// </summary>
internal sealed class RebalanceSweep(
    ControlPlaneTables tables, ClusterStateStore states, OperationStarter starter, PlacementOptions placement, TimeProvider time)
{
    private const string Row = "members";
    private const string SeenProperty = "Seen";
    private const string MembersProperty = "Members";
    private const string SinceProperty = "Since";

    // A copy that does not come in sync at all must not keep the others from their places.
    private const int LongestWaitInDelays = 10;

    /// <summary>Looks, and asks if it is time.</summary>
    /// <returns>How long the next look may wait; null where the members are done with.</returns>
    public async Task<TimeSpan?> RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (!placement.AutoRebalance)
        {
            return null;
        }

        var state = (await states.ReadAsync(cancellationToken)).State;
        var (members, now) = ($"{MembersOf(state)} {placement.LeaderPolicy}", time.GetUtcNow());
        var found = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(
            RebalanceCancellation.OperationId, Row, cancellationToken: cancellationToken);
        var row = found.HasValue ? found.Value! : new TableEntity(RebalanceCancellation.OperationId, Row);
        if (row.GetString(SeenProperty) == members)
        {
            return null;
        }

        // Nodes come and go in a pause because somebody works on them.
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

        row[SeenProperty] = members;
        await tables.Operations.UpsertEntityAsync(row, TableUpdateMode.Replace, cancellationToken);
        return null;
    }

    private static string MembersOf(ClusterState state)
    {
        var members = state.Nodes.Where(n => n.Value.RemovedAt is null).OrderBy(n => n.Key, StringComparer.Ordinal).Select(n => string.Create(CultureInfo.InvariantCulture, $"{n.Key} {n.Value.Incarnation}"));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', members))));
    }

    private static bool IsSettled(ClusterState state) => state.Channels.Values.All(c =>
        c.Leader is null || c.Replicas.All(r => r.State == ReplicaProgress.InSync || state.Nodes.GetValueOrDefault(r.NodeId) is not { IsCandidate: true }));
}
