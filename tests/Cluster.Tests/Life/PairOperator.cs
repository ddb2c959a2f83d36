using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cluster.Tests.Life;

/// <summary>The person who runs a pair by the runbook. Any command may fail, so each step begins with what the clusters say.</summary>
internal sealed partial class PairOperator(TestCluster cluster, Shape shape, Features setUp, Ledger ledger)
{
    /// <summary>Shorter than a stall of mirroring, so that writes reach it.</summary>
    private const int LagLimitMs = 2_000;

    private static readonly TimeSpan Hesitation = TimeSpan.FromSeconds(3);

    /// <summary>A primary that returns before the promotion has begun would be replaced while it is in use.</summary>
    private static readonly TimeSpan PromotionTime = TimeSpan.FromSeconds(10);

    private static readonly string[][] Choices =
        [[Topics.Orders, Topics.Payments, Topics.Compacted], [Topics.Copy, Topics.Balances, Topics.Kept], [Topics.Queue, Topics.Expiring]];

    /// <summary>With a witness, a pair needs an operator only at first, and after a detach or an override.</summary>
    private bool _isManual = true;

    /// <summary>A secret was rotated while the other cluster was down.</summary>
    private bool _hasStaleToken;

    /// <summary>The RPO and the witness were set and not dropped since, so a failback must restore them by itself.</summary>
    private bool _hasSetRpo;

    private Operator Baton => cluster.Operator;

    private int? MaxLagMs => shape != Shape.Asynchronous ? 0 : setUp.HasFlag(Features.LagLimit) ? LagLimitMs : null;

    /// <summary>Both clusters are new, and the first is to have a history before the attach.</summary>
    public Task AllowWritesAsync() => Baton.InsistAsync($"detach -c {cluster.A} --yes");

    /// <summary>Attaches the secondary for the first time, and leaves the RPO and the witness to <see cref="RepairAsync"/>.</summary>
    public async Task SetUpAsync()
    {
        var (chooses, isPartial) = (setUp.HasFlag(Features.ChosenTopics), setUp.HasFlag(Features.Since));

        // Only an earlier choice saves a topic's history.
        if (chooses && isPartial)
        {
            Assert.True(await SetRpoAsync("0", Choices[0]), "The topics could not be chosen before the first attach.");
        }

        await Baton.InsistAsync($"attach {cluster.B} -c {cluster.A} --yes{(isPartial ? $" {Archive.Since}" : "")}");
        while (chooses && !await ChooseTopicsAsync(0))
        {
            await cluster.AdvanceAsync(Hesitation);
        }
    }

    /// <summary>Promotes the peer of a primary that is down until <paramref name="returnsAt"/>, if that keeps the pair's promise.</summary>
    public async Task PromoteAsync(Region lost, TimeSpan returnsAt)
    {
        await cluster.AdvanceAsync(Hesitation);
        var survivor = cluster.PeerOf(lost);
        if (shape == Shape.Witness || await ViewAsync(survivor) is not { Role: ClusterRole.Secondary })
        {
            return;
        }

        var command = $"promote --force --primary-timeout 1 -c {survivor}";
        var preview = await Baton.RunAsync($"{command} --dry-run --json");
        var mode = shape == Shape.Asynchronous ? "cut" : "lossless";
        var keepsPromise = preview.Output.Contains($"\"mode\":\"{mode}\"", StringComparison.Ordinal)
            && !preview.Output.Contains("\"incompleteTopics\":[", StringComparison.Ordinal);
        if (keepsPromise && cluster.Now + PromotionTime < returnsAt)
        {
            if (shape == Shape.Asynchronous)
            {
                ledger.ExcuseStalePrimary(lost);
            }

            await Baton.RunAsync($"{command} --yes");
        }
    }

    public async Task<bool> SwitchOverAsync() => await FindPrimaryAsync() is var (primary, _, _)
        && (await Baton.RunAsync($"switchover {cluster.PeerOf(primary)} -c {primary} --yes")).Succeeded;

    public async Task<bool> ChooseTopicsAsync(int choice)
    {
        var topics = Choices[choice % Choices.Length];
        var isChosen = await SetRpoAsync("0", topics);
        ledger.SafeTopics.Add(isChosen ? topics : []);
        return isChosen;
    }

    public Task<bool> UnchooseTopicsAsync(int choice)
    {
        var topics = Choices[choice % Choices.Length];
        ledger.SafeTopics.Remove(topics);
        return SetRpoAsync("off", topics);
    }

    public async Task<bool> DetachAsync()
    {
        if (await FindPrimaryAsync() is not var (primary, _, _))
        {
            return false;
        }

        (_isManual, _hasSetRpo) = (true, false);
        ledger.SafeTopics.OnDetach(cluster.Now);
        return (await Baton.RunAsync($"detach {cluster.PeerOf(primary)} -c {primary} --yes")).Succeeded;
    }

    /// <summary>Takes one step of <see cref="RepairAsync"/>. Returns whether one was needed, and the pair is attached after it.</summary>
    public async Task<bool> ReattachAsync() =>
        await RepairAsync() is null && await FindPrimaryAsync() is (_, { Role: ClusterRole.Primary }, { Role: ClusterRole.Secondary });

    /// <summary>Takes the next steps towards a protected pair. Returns its primary once nothing is left to do.</summary>
    public async Task<Region?> RepairAsync()
    {
        if (await FindPrimaryAsync() is not var (primary, view, other))
        {
            return null;
        }

        var peer = cluster.PeerOf(primary);
        if (_hasStaleToken)
        {
            _hasStaleToken = !(await Baton.RunAsync(RotateTokens(primary))).Succeeded;
            return null;
        }

        var isAttached = view.Role == ClusterRole.Primary && other is { Role: ClusterRole.Secondary, ReadOnlyCopyOf: null };
        var next = !isAttached ? $"attach {peer}"
            : view.Configuration!.MaxLagMs != MaxLagMs ? $"rpo {MaxLagMs}"
            : shape == Shape.Witness && view.Configuration!.Witness is null ? $"witness set {cluster.WitnessUrl} --delay 10s"
            : null;
        if (next is null)
        {
            (_isManual, _hasSetRpo) = (shape != Shape.Witness, true);
            return primary;
        }

        if (_isManual && !(isAttached && _hasSetRpo))
        {
            await Baton.RunAsync($"{next} -c {primary} --yes");
        }

        return null;
    }

    private async Task<bool> SetRpoAsync(string bound, string[] topics) => await FindPrimaryAsync() is var (primary, _, _)
        && (await Baton.RunAsync($"rpo {bound} {string.Join(' ', topics.Select(t => $"--topic {t}*"))} -c {primary} --yes")).Succeeded;

    private Task<ReplicateConfigurationView?> ViewAsync(Region region) =>
        Baton.GetAsync(region, PairRoutes.ReadReplicateConfiguration);

    // Null while a control plane is silent, or it is not clear yet.
    private async Task<(Region Primary, ReplicateConfigurationView View, ReplicateConfigurationView Other)?> FindPrimaryAsync()
    {
        if (await ViewAsync(cluster.A) is not { } a || await ViewAsync(cluster.B) is not { } b)
        {
            return null;
        }

        return (IsPrimary(a), IsPrimary(b)) switch
        {
            (true, false) => (cluster.A, a, b),
            (false, true) => (cluster.B, b, a),
            (true, true) when b.Configuration is null => (cluster.A, a, b),
            _ => null,
        };

        static bool IsPrimary(ReplicateConfigurationView view) =>
            view is { Role: not ClusterRole.Secondary, Superseded: null, ReplacedBy: null, ReadOnlyCopyOf: null };
    }
}
