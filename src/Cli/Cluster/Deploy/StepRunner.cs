using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Protection;
using Baton.Deployment.Requests;
using Baton.Deployment.Settings;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>Runs one step: azd as a program, and a command of <c>baton</c> in this process.</summary>
internal sealed class StepRunner(Environments environments, FactsReader reader, Action<string> say)
{
    /// <summary>A new role assignment takes up to ten minutes to apply. A first copy may take weeks, and gets as long.</summary>
    private static readonly TimeSpan WaitTime = TimeSpan.FromMinutes(10);

    /// <summary>Runs a command of <c>baton</c>, and returns its exit code.</summary>
    public static Task<int> RunCommandAsync(IReadOnlyList<string> arguments, CancellationToken ct) => CommandLine.Root.Parse(arguments)
        .InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null }, ct);

    /// <summary>Saves the profiles of the clusters that respond. The last one that was unknown becomes the default.</summary>
    public static async Task ConnectAsync(IEnumerable<ClusterFacts> clusters, CancellationToken ct)
    {
        foreach (var cluster in clusters.Where(cluster => cluster.Running is not null))
        {
            if (cluster.Access!.Save() is { } connect && await RunCommandAsync(connect, ct) != ExitCode.Clean)
            {
                throw new RefusedException($"{cluster.Environment} could not be connected. Run this command again.");
            }
        }
    }

    /// <exception cref="RefusedException">The step has failed.</exception>
    public Task RunAsync(Step step, PairRoles roles, PairFacts facts, CancellationToken ct) => step switch
    {
        AzdStep azd => RunAzdAsync(azd, facts, ct),
        CommandStep command => RunOnPrimaryAsync(command, roles, ct),
    };

    private async Task RunAzdAsync(AzdStep step, PairFacts facts, CancellationToken ct)
    {
        var azd = environments.Azd(step.Environment);
        var local = await environments.EnsureAsync(step.Environment, ct);
        var cluster = facts.Clusters.FirstOrDefault(cluster => cluster.Environment == step.Environment);
        if (cluster?.Provisioned is { } provisioned && local["BATON_PROVISIONING"] != provisioned["BATON_PROVISIONING"])
        {
            // Without them, this machine would undo the settings of another. `azd env refresh` finds none after a failed provisioning.
            await azd.SetValuesAsync(PackedSettings.AsUnpacked(provisioned), ct);
        }

        var values = new Dictionary<string, string>(step.Values, StringComparer.Ordinal);
        if (cluster is { Provisioned: null } && facts.PeerOf(cluster) is { Provisioned: not null } peer)
        {
            await AddSharedSecretsAsync(values, peer, ct);
        }

        // The provisioning shows the new settings before the servers have them.
        var deploys = step.Command is ["up"];
        if (deploys)
        {
            values[ClusterSettings.Unfinished] = "true";
        }

        await azd.SetValuesAsync(values, ct);
        await environments.RunAsync(step.Environment, step.Command, Indent, ct);
        if (deploys)
        {
            await azd.SetValuesAsync(new Dictionary<string, string>(StringComparer.Ordinal) { [ClusterSettings.Unfinished] = "" }, ct);
        }
    }

    // From the other cluster's vault, because a kept environment may be older than a rotation.
    private async Task AddSharedSecretsAsync(Dictionary<string, string> values, ClusterFacts peer, CancellationToken ct)
    {
        var secret = await reader.ReadSecretAsync(peer, "client-secret", ct);
        var alternate = await reader.ReadSecretAsync(peer, "alternate-client-secret", ct);
        values["BATON_CURRENT_CLIENT_SECRET"] = secret;
        values["BATON_ALTERNATE_CLIENT_SECRET"] = alternate == secret ? "" : alternate;
        values["BATON_TLS_CA"] = peer.Provisioned!["BATON_TLS_CA"];
        values["BATON_TLS_OTHER_CA"] = peer.Provisioned["BATON_TLS_OTHER_CA"];
        values["BATON_TLS_CA_KEY"] = await reader.ReadSecretAsync(peer, "tls-ca-key", ct);
    }

    private async Task RunOnPrimaryAsync(CommandStep step, PairRoles roles, CancellationToken ct)
    {
        if (step.AwaitsCopy)
        {
            await AwaitCopyAsync(roles, ct);
        }

        string[] arguments = [.. step.Command, "--cluster", roles.Primary.Name, "--reason", "baton deploy", "--yes"];
        var retries = new Retries(Machine.Time, step.AwaitsRole ? WaitTime : TimeSpan.Zero);
        await retries.UntilAsync(
            $"run `baton {step.Command[0]}`",
            async () => await RunCommandAsync(arguments, ct) == ExitCode.Clean ? null : "fix what it reports, and run this command again.",
            ct);
    }

    private async Task AwaitCopyAsync(PairRoles roles, CancellationToken ct)
    {
        using var primary = roles.Primary.Access!.Open();
        await new Retries(Machine.Time, WaitTime).UntilAsync(
            "wait for the secondary",
            async () =>
            {
                var status = await primary.CallAsync(PairRoutes.ReadMirror, ct);
                if (new SuspendedProtection().IsDue(status))
                {
                    return null;
                }

                var behind = status.Links.Sum(link => link.PartitionsBehind);
                Indent($"Waiting for {roles.Secondary.Name}: {behind} of {status.PartitionCount} partitions are behind.");
                return $"it goes on copying. Run this command again when `baton status --cluster {roles.Primary.Name}` shows no lag.";
            },
            ct);
    }

    private void Indent(string line) => say($"    {line}");
}
