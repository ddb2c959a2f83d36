using System.CommandLine;
using Baton.Cli.Clusters;
using Baton.Cli.Operations;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Repair;

namespace Baton.Cli.Repair;

/// <summary><c>repair</c>: has the leaders scan their logs, shows what they found, and has them repair it.</summary>
internal static class RepairCommand
{
    /// <summary>Polls that may fail in a row. A scan of hours must outlast a restart of the control plane.</summary>
    private const int PollAttempts = 10;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private static readonly Argument<string?> Channel = new("channel")
    {
        Description = "The channel, such as orders-0 for a partition. Omit it to scan all channels.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the damage, and what a repair would do." };

    public static Command Create() => ClusterCommand.Create(
        "repair",
        "Find damaged or missing blobs, and restore their records from a replica or the other cluster. "
        + "Asks before it goes on without records of which there is no copy.",
        RunAsync, Channel, DryRun, Confirmation.Yes, ClusterCommand.Reason);

    private static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var (name, id) = (asked.Parsed.GetValue(Channel), Guid.NewGuid().ToString("N"));
        var topology = await asked.Cluster.GetAsync<TopologyView>("api/topology", ct);
        var channels = topology.Channels.Where(c => name is null || c.Name == name).ToList();
        if (name is not null && channels.Count == 0)
        {
            throw new RefusedException(Printable.Plain($"there is no channel '{name}'. `baton status` lists the channels."));
        }

        asked.Say($"Scanning {Lines.Count(channels.Count, "channel")}.");
        var scan = await OnLeadersAsync(asked.Cluster, channels, names => new RepairRequest(id, Scan: names), ct);
        Show(asked, scan, channels);
        var chosen = scan.Channels.Where(r => r.Status == RepairStatus.Damaged && !asked.Parsed.GetValue(DryRun)).ToList();
        if (chosen.Count(r => r.LosesRecords()) is > 0 and var lossy && !await Confirmation.AskAsync(
            asked, name ?? topology.ClusterId, $"{Lines.Count(lossy, "channel")} will go on without the lost records, for good.", ct))
        {
            chosen.Clear();
        }

        var applied = await OnLeadersAsync(
            asked.Cluster,
            channels.IntersectBy(chosen.Select(r => r.Channel), c => c.Name, StringComparer.Ordinal),
            names => new RepairRequest(id, Apply: names),
            ct);
        var result = scan with { Channels = [.. applied.Channels.UnionBy(scan.Channels, r => r.Channel, StringComparer.Ordinal)] };
        var repaired = result.Channels.Count(r => r.Status == RepairStatus.Repaired);
        asked.Print(result, () =>
        {
            foreach (var failed in result.Channels.Where(r => r.Error is not null))
            {
                asked.Say($"{failed.Channel} failed: {failed.Error}");
            }

            if (scan.Channels.Count(r => r.Status == RepairStatus.Failed) is > 0 and var unknown)
            {
                asked.Say($"The scan failed for {Lines.Count(unknown, "channel")}, which may be damaged.");
            }

            asked.Say(result.Channels.Count == 0
                ? "No channel needs a repair."
                : $"{Lines.Count(repaired, "channel")} of {result.Channels.Count} repaired.");
        });
        return repaired == result.Channels.Count ? ExitCode.Clean : ExitCode.Damaged;
    }

    private static void Show(Asked asked, RepairView scan, List<ChannelView> channels)
    {
        foreach (var blob in scan.Rescued)
        {
            asked.Say($"{blob} is damaged. Its leader has stored again what it had in memory.");
        }

        var partitions = channels.Where(c => c.TopicId is not null).Select(c => c.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var repair in scan.Channels.Where(r => r.Status == RepairStatus.Damaged))
        {
            asked.Say($"{repair.Channel} is damaged:");
            var effects = repair.Effects(partitions.Contains(repair.Channel)).DefaultIfEmpty("loses no record");
            var unasked = repair.Unreachable.Where(_ => repair.LosesRecords()).Select(source => $"Could not ask {source}");
            foreach (var line in repair.Damage.Concat(effects.Select(effect => $"The repair {effect}.")).Concat(unasked))
            {
                asked.Say($"  {line}");
            }
        }
    }

    private static async Task<RepairView> OnLeadersAsync(
        ClusterApi cluster, IEnumerable<ChannelView> channels, Func<string[], RepairRequest> requestOf, CancellationToken ct)
    {
        var views = await Task.WhenAll(channels.GroupBy(c => c.Leader, c => c.Name, StringComparer.Ordinal).Select(async led =>
        {
            try
            {
                var node = led.Key ?? throw new RefusedException("It has no leader. Start a node.");
                var request = requestOf([.. led]);
                return WithUnfinishedFailed(await FollowAsync(cluster, node, request, ct), node, request);
            }
            catch (Exception e) when (e is RefusedException or NoAnswerException)
            {
                // The other nodes go on.
                return new RepairView(false, 0, [], [.. led.Select(c => new ChannelRepair(c, RepairStatus.Failed) { Error = e.Message })]);
            }
        }));
        return new RepairView(
            false, views.Sum(v => v.Scanned), [.. views.SelectMany(v => v.Rescued)], [.. views.SelectMany(v => v.Channels)]);
    }

    // A node of 0.4.0 does not report that its job has died. It counts the channels that it has scanned, and does not name them.
    private static RepairView WithUnfinishedFailed(RepairView view, string node, RepairRequest request)
    {
        var reports = view.Channels.ToDictionary(r => r.Channel, StringComparer.Ordinal);
        var unfinished = request.Scan is { } scan && view.Scanned + view.Channels.Count(r => r.Status == RepairStatus.Failed) < scan.Count
            ? scan.Where(c => !reports.ContainsKey(c))
            : (request.Apply ?? []).Where(c => reports.GetValueOrDefault(c)?.Status is not (RepairStatus.Repaired or RepairStatus.Failed));
        foreach (var channel in unfinished)
        {
            reports[channel] = (reports.GetValueOrDefault(channel) ?? new ChannelRepair(channel, RepairStatus.Failed)) with
            {
                Status = RepairStatus.Failed,
                Error = $"The job on node {node} ended early. See the node's log, and run the repair again.",
            };
        }

        return view with { Channels = [.. reports.Values] };
    }

    private static async Task<RepairView> FollowAsync(ClusterApi cluster, string node, RepairRequest request, CancellationToken ct)
    {
        for (var failures = 0; ; await Task.Delay(PollInterval, Machine.Time, ct))
        {
            try
            {
                var view = await cluster.AdminAsync<RepairView>(HttpMethod.Post, $"api/nodes/{node}/repair", request, ct);
                if (!view.Running)
                {
                    return view;
                }

                (request, failures) = (new RepairRequest(request.Id), 0);
            }
            catch (NoAnswerException) when (failures < PollAttempts)
            {
                failures++;
            }
        }
    }
}
