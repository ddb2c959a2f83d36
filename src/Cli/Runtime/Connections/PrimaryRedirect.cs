using System.CommandLine;
using Baton.Cli.Access.Login;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Runtime.Connections;

/// <summary>
/// Sends one of the <see cref="PrimaryCommands"/> to the primary, if the default cluster is its secondary or was superseded by it. A
/// command that stays at such a cluster is refused there, and gets advice. A detached cluster has no primary.
/// A superseded cluster serves no personal login, so there the reads of topics, groups and users follow too.
/// </summary>
/// <param name="parsed">The command line.</param>
/// <param name="given">The cluster that it names, or the default.</param>
internal sealed class PrimaryRedirect(ParseResult parsed, NamedCluster given)
{
    private static readonly TimeSpan GatewayTimeout = TimeSpan.FromSeconds(2);

    private Task<PairPrimary?>? _lookup;
    private bool _isRedirected;

    /// <summary>The cluster to run the command on. A redirect is reported on standard error.</summary>
    public async Task<NamedCluster> ChooseAsync(CancellationToken ct)
    {
        var mayMove = PrimaryCommands.Contains(parsed) || (given.Profile.Login is not null && PrimaryCommands.UsesMirroredData(parsed));
        if (!given.IsDefault || !mayMove || ClusterProfiles.Read().Clusters.Count < 2
            || await FindOnceAsync(ct) is not { Connected: { } connected } primary
            || await IsAboutGivenAsync(primary, ct))
        {
            return given;
        }

        _isRedirected = true;
        await ExitCode.SayAsync(
            Printable.Plain($"The default cluster {primary.Relation}, so this command runs with{connected.Argument}."));
        return connected;
    }

    /// <summary>Where to run a command that was refused; null if it has run on the right cluster, or is about the given one.</summary>
    public async Task<string?> AdviceAsync(CancellationToken ct) =>
        !_isRedirected && PrimaryCommands.Contains(parsed) && await FindOnceAsync(ct) is { } primary
        && !await IsAboutGivenAsync(primary, ct)
            ? Printable.Plain($"Cluster {primary.Relation}. {primary.Advice}")
            : null;

    // A control plane that was idle takes seconds to start, and most changes do not need it. Kafka's clients keep the gateway running.
    private static async Task<bool> IsPrimaryByGatewayAsync(ClusterApi cluster, CancellationToken ct)
    {
        using var limit = new Deadline(GatewayTimeout, Machine.Time, ct);
        try
        {
            var role = await cluster.GatewayAsync(MetadataRoutes.ReadRole, limit.Token);
            return role.Primary == role.ClusterId;
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            // The control plane is asked instead.
            return false;
        }
    }

    private static async Task<PairPrimary> FindConnectedAsync(
        ClusterApi cluster, ReplicateConfigurationView view, string id, CancellationToken ct)
    {
        var primary = new PairPrimary(
            view.ClusterId, id, IsSuccessor: view.ReplacedBy is not null, name => view.Configuration?.Topics?.Matches(name) == true);
        try
        {
            var peer = await ConnectedPeer.FindAsync(cluster, view, id, ct);
            return PrimaryIdOf(peer.View) is null
                ? primary.At(peer.Cluster)
                : primary with { Advice = $"But {id} is not the primary now. See `baton status{peer.Cluster.Argument}`." };
        }
        catch (NoAnswerException e)
        {
            return primary with { Advice = $"{e.Message} Run this with --cluster {id} once it responds, or see `baton promote --help`." };
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            var advice = (e as CannotLookException)?.Advice;
            return primary with { Advice = $"{e.Message} {advice} Then run this with --cluster {id}, or with the name that it has here." };
        }
    }

    private static string? PrimaryIdOf(ReplicateConfigurationView view) => view.ReadOnlyCopyOf is null
        ? view.ReplacedBy?.ClusterId ?? ReplicateRoles.SourceOf(view.Configuration, view.ClusterId)
        : null;

    private Task<PairPrimary?> FindOnceAsync(CancellationToken ct) =>
        _lookup ??= given.Profile.Login is null ? FindAsync(ct) : LoginPrimary.FindAsync(given, PrimaryCommands.TopicsIn(parsed), ct);

    private async Task<PairPrimary?> FindAsync(CancellationToken ct)
    {
        using var cluster = new ClusterApi(given);
        if (await IsPrimaryByGatewayAsync(cluster, ct))
        {
            return null;
        }

        try
        {
            var view = await cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
            return PrimaryIdOf(view) is { } id ? await FindConnectedAsync(cluster, view, id, ct) : null;
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            // The command may work without the control plane. If it does not, it reports the same failure.
            return null;
        }
    }

    /// <summary>Whether the command would mean something else at the primary, as <c>attach</c> of that very cluster would.</summary>
    private async Task<bool> IsAboutGivenAsync(PairPrimary primary, CancellationToken ct)
    {
        if (PrimaryCommands.HasTopicId(parsed)
            || PrimaryCommands.ClustersIn(parsed).Any(name => name == primary.Id || name == primary.Connected?.Name))
        {
            return true;
        }

        if (primary.IsSuccessor && given.Profile.Login is not null)
        {
            return false;
        }

        if (!PrimaryCommands.Contains(parsed))
        {
            return true;
        }

        // The primary's topic of such a name is another one.
        using var cluster = new ClusterApi(given);
        foreach (var name in PrimaryCommands.TopicsIn(parsed).Where(name => !primary.IsMirrored(name)))
        {
            if (await TopicListing.FindAsync(cluster, name, ct) is not null
                || (PrimaryCommands.DeletesOrRestores(parsed) && await RemnantErasure.DeletedAsync(cluster, name, ct) is [_, ..]))
            {
                return true;
            }
        }

        return false;
    }
}
