using System.CommandLine;
using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Time;
using Spectre.Console;

namespace Baton.Cli.Monitoring.Drill;

/// <summary><c>drill --region</c>: would a promotion and the failback work right now? It changes nothing.</summary>
internal static class RegionDrill
{
    /// <summary>For one check, beside the time that the probe is given.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(90);

    /// <summary><c>--region</c>.</summary>
    public static Option<bool> Region { get; } = new("--region")
    {
        Description = "Instead of failing a node, check that the secondary could be promoted now. Clients are not disturbed.",
    };

    /// <summary><c>--kafka-tls</c>.</summary>
    public static Option<bool?> KafkaTls { get; } = new("--kafka-tls")
    {
        Description = "With --region: whether the secondary's Kafka listener uses TLS. "
            + "Default: true, unless it is on this machine and the gateway's address is not https.",
    };

    public static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        using var pair = new DrilledPair();
        var findings = new List<Finding>();
        Report(await CheckAsync(new("clusters", async limit => [await pair.FindAsync(asked.Cluster, limit)]), ct));
        if (pair.Secondary is not null)
        {
            foreach (var check in Checks(asked, pair).Select(c => CheckAsync(c, ct)).ToList())
            {
                Report(await check);
            }
        }

        var (id, failed) = (pair.Secondary?.Id, findings.Count(f => f.Verdict == Verdict.Wrong));
        asked.Print(
            new { secondary = id, passed = failed == 0, checks = findings.Select(f => new { f.What, f.Verdict, f.Detail, f.Fix }) },
            () => asked.Output.Console.MarkupLine(failed == 0
                ? $"[green]The drill passed:[/] {Printable.Cell(id!)} can be promoted now."
                : $"[red]The drill failed:[/] {Lines.Count(failed, "problem")} to fix."));
        return failed == 0 ? ExitCode.Clean : ExitCode.Wrong;

        void Report(IEnumerable<Finding> found)
        {
            foreach (var finding in found)
            {
                findings.Add(finding);
                if (!asked.Json)
                {
                    asked.Output.Console.MarkupLine(finding.Line);
                    asked.Output.Flush();
                }
            }
        }
    }

    private static IEnumerable<Check> Checks(Asked asked, DrilledPair pair)
    {
        var probeSeconds = asked.Parsed.GetValue(TriggerFindings.Timeout);
        yield return new("promotion", ct => PromotionFindings.OfDryRunAsync(pair, ct));
        yield return new(SecretFindings.Replication, ct => SecretFindings.OfReplicationAsync(pair, ct));
        yield return new(SecretFindings.Client, async ct => [await SecretFindings.OfClientAsync(pair, ct)]);
        yield return new("Kafka login", ct => KafkaFindings.ProbeAsync(pair, asked.Parsed.GetValue(KafkaTls), ct));
        yield return new("cluster", ct => ClusterFindings.ReadAsync(pair, ct));
        yield return new("mirroring", ct => CheckMirroringAsync(pair, ct));
        if (pair.Primary is { } primary)
        {
            yield return new(FailbackFindings.Configuration, ct => FailbackFindings.OfConfigurationAsync(pair, primary, ct));
        }

        // The primary needs its functions to go on alone, and to become the secondary.
        foreach (var cluster in pair.Responding)
        {
            yield return new(pair.NameOf("probe", cluster), ct => ProbeAsync(cluster, ct))
            {
                Timeout = CheckTimeout + TimeSpan.FromSeconds(probeSeconds),
            };
        }

        async Task<IEnumerable<Finding>> ProbeAsync(DrilledCluster cluster, CancellationToken ct) =>
            from finding in await TriggerFindings.ProbeAsync(cluster.Api, probeSeconds, showsTime: true, ct)
            select finding with { What = pair.NameOf(finding.What, cluster) };
    }

    private static async Task<IEnumerable<Finding>> CheckMirroringAsync(DrilledPair pair, CancellationToken ct)
    {
        var clusters = await ProbedCluster.ProbeAsync(pair, ct);
        var witnessed = pair.HasWitness ? clusters : [];
        var isTokenRejected = clusters.Any(c => c.IsTokenRejected);
        var gateways = new Dictionary<string, List<GatewayHealth>>(StringComparer.Ordinal);
        foreach (var cluster in clusters)
        {
            gateways[cluster.Id] = await cluster.Cluster.GatewaysAsync(ct);
        }

        return
        [
            .. await PromotionFindings.OfMirroringAsync(pair, isTokenRejected, ct),
            .. clusters.Select(c => FailbackFindings.OfToken(pair, c)),
            .. witnessed.Select(c => FailbackFindings.OfReports(pair, c)),
            .. witnessed.Select(c => FailbackFindings.OfUpdate(pair, c)),
            OidcFindings.Of(pair, clusters, gateways),
            .. PairNameFinding.Of(gateways),
            .. RebuildFinding.Of([.. clusters.Select(c => c.Cluster.View)]),
        ];
    }

    // What cannot be checked has failed: a scheduler must not take it for a pass.
    private static async Task<IEnumerable<Finding>> CheckAsync(Check check, CancellationToken ct)
    {
        using var limit = new Deadline(check.Timeout, Machine.Time, ct);
        try
        {
            return await check.Run(limit.Token);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return [new(check.What, Verdict.Wrong, e.Message, (e as CannotLookException)?.Advice ?? "Run `baton doctor`.")];
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return [new(check.What, Verdict.Wrong, $"no result within {check.Timeout.TotalSeconds} s.", "Run `baton doctor`.")];
        }
    }

    private sealed record Check(string What, Func<CancellationToken, Task<IEnumerable<Finding>>> Run)
    {
        public TimeSpan Timeout { get; init; } = CheckTimeout;
    }
}
