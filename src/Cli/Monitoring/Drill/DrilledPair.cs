using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>Finds a secondary and its primary among the connected clusters, from either of them.</summary>
internal sealed class DrilledPair : IDisposable
{
    private readonly List<ClusterApi> _opened = [];

    /// <summary>The cluster that a promotion would make the primary.</summary>
    public DrilledCluster Secondary { get; private set; } = null!;

    /// <summary>Null if it is not connected, or has not responded.</summary>
    public DrilledCluster? Primary { get; private set; }

    /// <summary>The primary's secrets, which are known while it is down too; null if it is not connected.</summary>
    public ClusterSecrets? PrimarySecrets { get; private set; }

    /// <summary>Whether the primary's control plane is unreachable from this machine.</summary>
    public bool IsPrimaryDown { get; private set; }

    /// <summary>The primary's entry in the secondary's configuration.</summary>
    public ReplicateCluster Source => SourceOf(Secondary.View)!;

    /// <summary>The secondary, and the primary if it has responded.</summary>
    public IReadOnlyList<DrilledCluster> Responding => Primary is null ? [Secondary] : [Secondary, Primary];

    /// <summary>Whether the promotion and the failback are automatic.</summary>
    public bool HasWitness => Secondary.View.Configuration!.Witness is not null;

    /// <summary>The command that brings the pair's configuration up to date.</summary>
    public string AttachCommand => $"baton attach {Secondary.Id} --cluster {Source.ClusterId}";

    /// <summary>The name of a check that runs on each cluster.</summary>
    public string NameOf(string check, DrilledCluster cluster) => cluster == Secondary ? check : $"{check} on {cluster.Id}";

    /// <summary>Reads both clusters, and returns the finding about the primary.</summary>
    /// <exception cref="CannotLookException">There is no secondary that responds.</exception>
    public async Task<Finding> FindAsync(ClusterApi given, CancellationToken ct)
    {
        DrilledCluster first;
        try
        {
            first = await ReadAsync(given, ct);
        }
        catch (NoAnswerException down)
        {
            if (await SecondaryOfUnreachableAsync(given.Cluster, ct) is not { } secondary)
            {
                throw;
            }

            (Secondary, PrimarySecrets) = (secondary, given.Cluster.Secrets);
            return Down(down.Message);
        }

        if (first.View.Role == ClusterRole.Secondary)
        {
            Secondary = first;
            return await FindPrimaryAsync(ct);
        }

        Secondary = await SecondaryOfAsync(first, ct);
        return Found(first);
    }

    public void Dispose() => _opened.ForEach(api => api.Dispose());

    private static ReplicateCluster? SourceOf(ReplicateConfigurationView view) =>
        ReplicateRoles.SourceOf(view.Configuration, view.ClusterId) is { } id ? view.Configuration!.Find(id) : null;

    private static bool IsAt(ReplicateCluster? entry, ClusterProfile profile) =>
        entry is not null && ClusterAddress.Normal(entry.Uri) == ClusterAddress.Normal($"{profile.ControlPlane}");

    // Cluster ids repeat between deployments, so a name proves nothing.
    private static bool ArePaired(DrilledCluster primary, DrilledCluster secondary) =>
        primary.View.Role == ClusterRole.Primary && SourceOf(secondary.View)?.ClusterId == primary.Id
        && WitnessConfiguration.PairOf(primary.View.Configuration!) == WitnessConfiguration.PairOf(secondary.View.Configuration!);

    private static async Task<DrilledCluster> ReadAsync(ClusterApi api, CancellationToken ct) =>
        new(api, await api.CallAsync(PairRoutes.ReadReplicateConfiguration, ct));

    private async Task<DrilledCluster> SecondaryOfAsync(DrilledCluster primary, CancellationToken ct)
    {
        var targets = ReplicateRoles.TargetsOf(primary.View.Configuration, primary.Id);
        if (targets is not [var id])
        {
            throw targets.Count == 0
                ? new CannotLookException($"{primary.Id} has no secondary to promote.", "`baton attach` one.")
                : new CannotLookException($"{primary.Id} has several secondaries: {InWords.Few(targets)}.", "Name one with --cluster.");
        }

        var name = ClusterProfiles.Read().NameOf(primary.View.Configuration!.Find(id)!)
            ?? throw new CannotLookException($"{id}, the secondary of {primary.Id}, is not connected.", "Run `baton connect` for it.");
        var secondary = await ReadAsync(Open(name), ct);
        return ArePaired(primary, secondary)
            ? secondary
            : throw new CannotLookException($"The cluster connected as {name} does not follow {primary.Id}.", secondary.SeeStatus);
    }

    // A primary that is down cannot name its secondary.
    private async Task<DrilledCluster?> SecondaryOfUnreachableAsync(NamedCluster primary, CancellationToken ct)
    {
        var reads = ClusterProfiles.Read().Clusters.Keys.Where(name => name != primary.Name).Select(async name =>
        {
            try
            {
                return await ReadAsync(Open(name), ct);
            }
            catch (Exception e) when (e is CannotLookException or RefusedException)
            {
                // It may belong to another pair. If none is found, the drill fails.
                return null;
            }
        });
        return (await Task.WhenAll(reads)).FirstOrDefault(c => c is not null && IsAt(SourceOf(c.View), primary.Profile));
    }

    private async Task<Finding> FindPrimaryAsync(CancellationToken ct)
    {
        if (ClusterProfiles.Read().NameOf(Source) is not { } name)
        {
            IsPrimaryDown = (await OtherCluster.LookAsync(Secondary.Api, Source, ct)).Role is null;
            var detail = $"{Source.ClusterId} is {(IsPrimaryDown ? "unreachable, and " : "")}not connected on this machine.";
            return new("primary", Verdict.Note, detail, "Run `baton connect` for it to check it too.");
        }

        try
        {
            var api = Open(name);
            PrimarySecrets = api.Cluster.Secrets;
            var primary = await ReadAsync(api, ct);
            return ArePaired(primary, Secondary)
                ? Found(primary)
                : new("primary", Verdict.Wrong, $"the connected cluster {name} is not the primary of {Secondary.Id}.", primary.SeeStatus);
        }
        catch (NoAnswerException e)
        {
            return Down(e.Message);
        }
        catch (CannotLookException e)
        {
            return new("primary", Verdict.Wrong, e.Message, e.Advice);
        }
    }

    private Finding Found(DrilledCluster primary)
    {
        (Primary, PrimarySecrets) = (primary, primary.Api.Cluster.Secrets);
        return new("primary", Verdict.Ok, $"{primary.Id} responds, and {Secondary.Id} is its secondary");
    }

    private Finding Down(string cause)
    {
        IsPrimaryDown = true;
        return new("primary", Verdict.Note, cause, "A promotion does not need it.");
    }

    private ClusterApi Open(string name)
    {
        _opened.Add(new ClusterApi(NamedCluster.Of(name)));
        return _opened[^1];
    }
}
