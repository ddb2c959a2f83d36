using Baton.Cli.Runtime.Connections;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Access.Login;

/// <summary>Finds a pair's primary among the gateways at which the same person has logged in. No server names an address.</summary>
internal static class LoginPrimary
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Null if the cluster is the primary, or if it is down and none has replaced it.</summary>
    public static async Task<PairPrimary?> FindAsync(NamedCluster given, IEnumerable<string> topics, CancellationToken ct)
    {
        var login = given.Profile.Login!;
        var names = string.Join(',', topics.Where(KafkaNames.IsValid));
        var route = MetadataRoutes.ReadLogin.With(InQuery.Names, names.Length > 0 ? names : null);
        var own = await ReadAsync(() => given, route, reportsRejection: false, ct);
        if (own is not null && own.Primary == own.ClusterId)
        {
            return null;
        }

        var others = ClusterProfiles.Read().Clusters.Where(c => c.Key != given.Name && login.IsLike(c.Value.Login)).Select(c => c.Key);
        var views = await Task.WhenAll(others.Select(async name => (Name: name, View: await ReadOtherAsync(name, ct))));

        // Ids repeat between pairs, and lineages do not.
        var lineage = own is null ? login.Lineage : own.Lineage;
        var primaries = views.Where(o => o.View is { Lineage: not null } view && view.Lineage == lineage && view.Primary == view.ClusterId);
        if (own is null)
        {
            var successor = primaries.FirstOrDefault(o => o.View!.PromotedFrom == login.ClusterId);
            return successor.View is { PromotedFrom: { } lost, ClusterId: var id }
                ? new PairPrimary(lost, id, IsSuccessor: true, _ => true).At(NamedCluster.Of(successor.Name))
                : null;
        }

        var primary = new PairPrimary(own.ClusterId, own.Primary, own.IsSuperseded, own.Mirrored.Contains)
        {
            Advice = $"Run this with --cluster {own.Primary}, once that responds and `baton login` has its gateway.",
        };
        var confirmed = primaries.FirstOrDefault(o => o.View!.ClusterId == own.Primary
            && (own.IsSuperseded || o.View.Secondaries.Contains(own.ClusterId, StringComparer.Ordinal)));
        return confirmed.View is null ? primary : primary.At(NamedCluster.Of(confirmed.Name));
    }

    // The command does not run at a cluster that rejects the login, so nothing else would report that.
    private static Task<LoginView?> ReadOtherAsync(string name, CancellationToken ct) =>
        ReadAsync(() => NamedCluster.Of(name), MetadataRoutes.ReadLogin, reportsRejection: true, ct);

    private static async Task<LoginView?> ReadAsync(
        Func<NamedCluster> find, HttpRoute<LoginView> route, bool reportsRejection, CancellationToken ct)
    {
        try
        {
            using var cluster = new ClusterApi(find());

            // The Azure CLI takes seconds, which are not the gateway's.
            await cluster.TokenAsync(ct);
            using var limit = new Deadline(Timeout, Machine.Time, ct);
            return await cluster.GatewayAsync(route, limit.Token);
        }
        catch (CannotLookException e) when (e.IsSecretRejected && reportsRejection)
        {
            await ExitCode.SayAsync($"Warning: {e.Message} Run `baton login` again.");
            return null;
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            // A command that runs there reports the same failure.
            return null;
        }
    }
}
