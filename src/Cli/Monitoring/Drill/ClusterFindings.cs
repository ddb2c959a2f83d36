using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Promotion;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>The secondary's leaders and service, and the versions and pauses of both clusters.</summary>
internal static class ClusterFindings
{
    public static async Task<IEnumerable<Finding>> ReadAsync(DrilledPair pair, CancellationToken ct)
    {
        var ofPrimary = ReadPrimaryAsync(pair.Primary, ct);
        var service = await ServiceStatus.ReadAsync(pair.Secondary.Api, ServiceStatus.SettleTime, ct);
        var secondary = await ReadAsync(pair.Secondary, ct);
        State[] states = await ofPrimary is { } primary ? [secondary, primary] : [secondary];
        var leaders = await PromotionChecks.LeadersAsync(pair.Secondary.Api, secondary.Topology, ct);
        var names = await PartitionNamesReader.ForTextsAsync(pair.Secondary.Api, service.Problems.Select(p => $"{p.Cause} {p.Fix}"), ct);
        return
        [
            leaders.Passed
                ? new("leaders", Verdict.Ok, $"{leaders.Detail} on {pair.Secondary.Id}, each with a leader")
                : new("leaders", Verdict.Wrong, $"{leaders.Detail}.", $"Start a node of {pair.Secondary.Id}."),
            .. service.Problems.Select(p => new Finding("service", Verdict.Wrong, names.InText(p.Cause), names.InText(p.Fix))),
            Versions(states),
            Pause(states, pair.HasWitness),
        ];
    }

    // A rolling upgrade mixes versions, and a promotion works during one.
    private static Finding Versions(State[] states)
    {
        var detail = string.Join(". ", states.Select(s => $"{s.Topology.ClusterId}: {StatusCommand.Versions(s.Topology, s.Gateway)}"));
        var versions = states.SelectMany(s => s.Topology.Nodes.Where(n => !n.Failed).Select(n => n.ProgramVersion)
            .Append(s.Topology.ProgramVersion)
            .Concat(s.Gateway is { Responded: true } gateway ? [gateway.ProgramVersion] : []));
        return versions.Distinct(StringComparer.Ordinal).ToList() is [not null]
            ? new("versions", Verdict.Ok, detail)
            : new("versions", Verdict.Note, $"{detail}.", "They differ or are unknown: finish the upgrade on both clusters.");
    }

    // A pause holds back only the automatic promotion.
    private static Finding Pause(State[] states, bool hasWitness) =>
        states.Select(s => s.Topology).FirstOrDefault(t => t.Pause is not null) is { Pause: { } pause, ClusterId: var id }
            ? new("pause", hasWitness ? Verdict.Wrong : Verdict.Note,
                $"automatic failover is paused on {id} until {InWords.Time(pause.Until)}.", $"`baton resume` on {id} lifts the pause.")
            : new("pause", Verdict.Ok, $"none on {string.Join(" or ", states.Select(s => s.Topology.ClusterId))}");

    private static async Task<State> ReadAsync(DrilledCluster cluster, CancellationToken ct) =>
        new(await cluster.Api.CallAsync(TopologyRoutes.ReadTopology, ct), await GatewayVersion.ReadAsync(cluster.Api, ct));

    // The findings name the clusters that they cover.
    private static async Task<State?> ReadPrimaryAsync(DrilledCluster? primary, CancellationToken ct)
    {
        try
        {
            return primary is null ? null : await ReadAsync(primary, ct);
        }
        catch (NoAnswerException)
        {
            return null;
        }
    }

    private sealed record State(TopologyView Topology, GatewayVersion? Gateway);
}
