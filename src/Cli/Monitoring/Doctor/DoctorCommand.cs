using System.CommandLine;
using System.Runtime.CompilerServices;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Spectre.Console;

namespace Baton.Cli.Monitoring.Doctor;

/// <summary><c>doctor</c>: looks at everything that an operator would look at, and says what to do.</summary>
internal static class DoctorCommand
{
    private const string Protection = "protection";

    /// <summary>Dates in answers have whole seconds, and an answer takes time.</summary>
    private static readonly TimeSpan MostClockError = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    public static Command Create() => ClusterCommand.Create(
        "doctor",
        "Check settings, keys, clocks, nodes, queues and Durable, and suggest fixes. Exit code: 0 nothing is wrong, 1 something is.",
        RunAsync,
        TriggerFindings.Timeout);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var findings = new List<Finding>();
        await foreach (var finding in LookAsync(asked.Cluster, asked.Parsed.GetValue(TriggerFindings.Timeout), cancellationToken))
        {
            findings.Add(finding);
            if (!asked.Json)
            {
                asked.Output.Console.MarkupLine(finding.Line);
                asked.Output.Flush();
            }
        }

        var wrong = findings.Count(f => f.Verdict == Verdict.Wrong);
        var clean = findings.Exists(f => f.What == Protection) ? "No problem found, but the cluster is unprotected." : "Nothing is wrong.";
        asked.Print(findings, () => asked.Output.Line(wrong == 0 ? clean : $"{Lines.Count(wrong, "problem")} to fix."));
        return wrong == 0 ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static async IAsyncEnumerable<Finding> LookAsync(
        ClusterApi cluster, int probeTimeoutSeconds, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return OfSettings(cluster.Cluster);
        var (sight, failure) = await TryAsync(() => ClusterSight.SettledAsync(cluster, cancellationToken));
        if (sight is null)
        {
            yield return failure!;
            yield break;
        }

        var credential = cluster.Cluster.Secrets is { FunctionKey: null, AdminKey: null } ? "access token" : "function key";
        yield return new("control plane", Verdict.Ok, $"{cluster.Cluster.Profile.ControlPlane} is reachable and accepts the {credential}");
        yield return await OfAdminKeyAsync(cluster, sight.Configuration, cancellationToken);
        yield return OfClock("clock of this machine", Machine.Time.GetUtcNow(), cluster.Now, "the control plane's");
        await foreach (var finding in NodeFindings.LookAsync(cluster, sight.Topology, Patience, cancellationToken))
        {
            yield return finding;
        }

        // At most a note: the cluster still serves, and the load may be a burst.
        if (LoadCheck.Of(sight.Topology) is { } load)
        {
            yield return new("load", load.Fix is null ? Verdict.Ok : Verdict.Note, load.Detail, load.Fix);
        }

        if (cluster.Cluster.Profile.Gateway is { } gateway)
        {
            var healthUrl = new Uri(gateway, StatusRoutes.ReadHealthOfProcess.RelativeTarget);
            using var answer = await cluster.ProbeAsync(healthUrl, Patience, cancellationToken);
            yield return answer is { IsSuccessStatusCode: true }
                ? new("gateway", Verdict.Ok, $"{gateway} has a route")
                : new("gateway", Verdict.Wrong, $"{gateway} {(answer is null ? "is unreachable" : "has no route")}.",
                    "Clients cannot use it. Start it, or check its log.");
            if (await BrokerIdsFinding.ReadAsync(answer, cancellationToken) is { } brokerIds)
            {
                yield return brokerIds;
            }
        }

        // A source that is silent is among the problems below.
        var silent = sight.Source is { Role: null } source ? source.ClusterId : null;
        var others = (sight.Configuration.Configuration?.Clusters ?? []).OfType<ReplicateCluster>();
        foreach (var entry in others.Where(c => c.ClusterId != sight.Configuration.ClusterId && c.ClusterId != silent))
        {
            var other = await OtherCluster.LookAsync(cluster, entry, cancellationToken);
            yield return other.Role is { } role
                ? new($"cluster {other.ClusterId}", Verdict.Ok, $"{other.Uri} is reachable: {role.ToString().ToLowerInvariant()}")
                : new(
                    $"cluster {other.ClusterId}",
                    Verdict.Wrong,
                    $"{other.Uri} is unreachable from this machine.",
                    "Check that it is running.");
        }

        foreach (var (server, rejection) in cluster.TlsRejections.OrderBy(r => r.Key, StringComparer.Ordinal))
        {
            yield return new("TLS", Verdict.Wrong, $"{server} failed the handshake: {rejection.Cause}.", ClusterApi.TlsAdvice);
        }

        yield return await OfQueuesAsync(cluster, cancellationToken);
        if (await WebhookFinding.LookAsync(cluster, cancellationToken) is { } failed)
        {
            yield return failed;
        }

        foreach (var finding in await TopicFindings.ReadAsync(cluster, cancellationToken))
        {
            yield return finding;
        }

        if (await ConnectFinding.ReadAsync(cluster, sight.Mirror, cancellationToken) is { } connect)
        {
            yield return connect;
        }

        foreach (var finding in OfStatus(sight).Concat(await OfProtectionAsync(sight, cancellationToken)))
        {
            yield return finding;
        }

        // Last, because it is slow when something is broken.
        foreach (var finding in await TriggerFindings.ProbeAsync(cluster, probeTimeoutSeconds, showsTime: false, cancellationToken))
        {
            yield return finding;
        }
    }

    /// <summary>Compares a clock with the control plane's.</summary>
    public static Finding OfClock(string what, DateTimeOffset clock, DateTimeOffset other, string whose)
    {
        var error = (clock - other).Duration();
        var way = clock > other ? "ahead of" : "behind";
        return error <= MostClockError
            ? new(what, Verdict.Ok, $"in sync with {whose}")
            : new(what, Verdict.Wrong, $"{Lines.Span(error.TotalMilliseconds)} {way} {whose}.", "Synchronize it with NTP.");
    }

    private static IEnumerable<Finding> OfStatus(ClusterSight sight)
    {
        if (sight.Service.Problems.Count == 0)
        {
            yield return new("service", Verdict.Ok, "the storage responds, leaders have their logs open, no node reports a problem");
        }

        foreach (var link in sight.Mirror is { Problems: [] } mirror ? mirror.Links : [])
        {
            yield return new("mirroring", Verdict.Ok, MirrorTable.Summary(sight, sight.Mirror!, link));
        }

        // A topic that is not safe is among the problems.
        if (sight is { Mirror: { SupersededBy: null } status, Configuration: var view })
        {
            var secondary = view.Role == ClusterRole.Primary && status.Links is [var first, ..] ? first.ClusterId : view.ClusterId;
            foreach (var finding in SyncTopicsText.Findings(status, secondary).Where(f => f.Verdict != Verdict.Wrong))
            {
                yield return finding;
            }
        }

        // An unprotected pair is among the problems.
        if (sight.Mirror?.Witness is { IsProtected: true } witness)
        {
            yield return WitnessText.Finding(witness);
        }

        foreach (var problem in sight.Problems)
        {
            yield return new("cluster", Verdict.Wrong, problem.What, problem.Fix.Length > 0 ? problem.Fix : null);
        }
    }

    private static async Task<IEnumerable<Finding>> OfProtectionAsync(ClusterSight sight, CancellationToken ct)
    {
        var view = sight.Configuration;
        if (UnprotectedWarning.Of(view) is { } unprotected)
        {
            return [new(Protection, Verdict.Note, $"{unprotected}.", UnprotectedWarning.Fix(view))];
        }

        var patterns = view.Configuration?.Topics;
        var primary = sight.Source is { Role: not null } source ? view.Configuration!.Find(source.ClusterId) : null;
        return Finding.OfUnmirrored(view.Role switch
        {
            ClusterRole.Primary => UnmirroredTopics.Describe(patterns, sight.Mirror?.Excluded),
            ClusterRole.Secondary => await UnmirroredTopicsReader.DescribeAsync(patterns, primary, ct),
            _ => null,
        });
    }

    private static Finding OfSettings(NamedCluster cluster)
    {
        var address = cluster.RequireControlPlane();
        return address.Scheme == Uri.UriSchemeHttps || address.IsLoopback
            ? new("settings", Verdict.Ok,
                $"{(cluster.Name.Length > 0 ? cluster.Name : "BATON_URL")}, "
                + (cluster.Profile.Login?.Describe() ?? $"secrets from {cluster.Secrets.Origin}"))
            : new("settings", Verdict.Wrong, $"{address} sends keys in plain text.", "Connect the cluster with its https address.");
    }

    // A dry run of the configuration in force changes nothing and takes the key.
    private static async Task<Finding> OfAdminKeyAsync(
        ClusterApi cluster, ReplicateConfigurationView configuration, CancellationToken cancellationToken)
    {
        const string what = "admin key";
        if (cluster.Cluster.Secrets.AdminKey is null)
        {
            var when = cluster.IsPersonal ? " while Entra ID is down" : "";
            return new(what, Verdict.Note, "not configured.", $"Without it you cannot promote from this machine{when}.");
        }

        try
        {
            await cluster.ConfigureAsync(
                new UpdateReplicateConfigurationRequest(configuration.Configuration, WaitMs: 0, DryRun: true), cancellationToken);
        }
        catch (RefusedException)
        {
            // There is no configuration yet. The key was looked at before.
        }
        catch (CannotLookException e)
        {
            return new(what, Verdict.Wrong, e.Message, e.Advice);
        }

        return new(what, Verdict.Ok, "accepted");
    }

    private static async Task<Finding> OfQueuesAsync(ClusterApi cluster, CancellationToken cancellationToken)
    {
        const string what = "queues";
        try
        {
            var queues = await QueuesCommand.ReadAsync(cluster, cancellationToken);
            var given = queues.SelectMany(q => q.DeadLetters).ToList();
            return queues.Select(q => q.Advice).OfType<string>().FirstOrDefault() is { } advice
                ? new(what, Verdict.Wrong, $"{queues.Sum(q => q.Waiting)} waiting, {given.Count} dead-lettered.", advice)
                : new(what, Verdict.Ok, "no backlog and no dead letters");
        }
        catch (CannotLookException e)
        {
            return new(what, Verdict.Wrong, e.Message, e.Advice);
        }
    }

    private static async Task<(ClusterSight? Sight, Finding? Failure)> TryAsync(Func<Task<ClusterSight>> look)
    {
        try
        {
            return (await look(), null);
        }
        catch (CannotLookException e)
        {
            return (null, new("control plane", Verdict.Wrong, e.Message, e.Advice));
        }
    }
}
