using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster;

/// <summary>
/// The role of the cluster's topics as this node knows it: from its heartbeats, its metadata, and its secondaries. This class gathers those
/// inputs and waits for them. <see cref="RoleSnapshot"/> decides.
/// </summary>
internal sealed class MirrorRole(
    HeardStanding heard,
    MetadataCopy copy,
    ICluster cluster,
    EarlyBeat early,
    WriteBudget budget,
    IOptions<ClusterSettings> settings,
    TimeProvider time)
{
    private static readonly TimeSpan HearWithin = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _checked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile PromotionCheck? _check;

    /// <summary>This cluster.</summary>
    public string ClusterId => settings.Value.Id;

    /// <summary>The configuration as last heard.</summary>
    public ReplicateStanding? Standing => heard.Now;

    /// <summary>Completes when another configuration is heard. Take it before reading <see cref="Standing"/>.</summary>
    public Task Changed => heard.Changed;

    /// <summary>The role of the topics; null where none are mirrored.</summary>
    public PairRole? Mirror => RoleSnapshot.MirrorOf(heard.Now);

    /// <summary>Whether the topics and groups here are copies, or were until a moment ago.</summary>
    public bool IsCopy => Snapshot().IsCopy;

    /// <summary>The state of RPO 0 in this node's metadata.</summary>
    public SyncState? Sync => copy.State.Mirror?.Sync;

    /// <summary>Whether acknowledgements and reads wait for the secondaries.</summary>
    public bool IsSynchronous => Snapshot().IsSynchronous;

    /// <summary>This node's metadata.</summary>
    public MetadataState Metadata => copy.State;

    /// <summary>Completes when <see cref="Metadata"/> changes. Take it first.</summary>
    public Task MetadataMoved => copy.Moved;

    /// <summary>Moves when a partition led here has something new for the secondaries, or to acknowledge to the primary.</summary>
    public Signal News { get; } = new();

    /// <summary>Moves when a secondary has broken off a fetch.</summary>
    public Signal Disconnected { get; } = new();

    /// <summary>Whether <c>PromotionWatch</c> has checked since this node started or resumed.</summary>
    public bool IsChecked
    {
        get
        {
            var role = Snapshot();
            return role.IsChecked(UptimeFor(role.Check));
        }
    }

    /// <summary>Whether this primary waits to hear if it was replaced while it was down.</summary>
    public bool AwaitsPeer => Snapshot() is { AwaitsPeer: true, SupersededBy: null };

    /// <summary>What <paramref name="channel"/> is.</summary>
    public ChannelPlace PlaceOf(string channel) => Snapshot().PlaceOf(channel);

    /// <inheritdoc cref="RoleSnapshot.HasRpoZero(string)"/>
    public bool HasRpoZero(string channel) => Snapshot().HasRpoZero(channel);

    /// <summary>Whether readers may have to stop before the durable end of a channel: see <c>VisibleLog</c>.</summary>
    public bool LimitsReads(string channel, Isolation isolation) => Snapshot().LimitsReads(channel, isolation);

    /// <summary>Null where clients may change what is mirrored.</summary>
    public ApiError? CheckWrite(MirrorState? state)
    {
        var role = Snapshot();
        return Apply(role.CheckWrite(state, UptimeFor(role.Check)));
    }

    /// <summary>
    /// Null where clients may write to the channel at <paramref name="place"/>, whose log is in <paramref name="logEpoch"/>.
    /// </summary>
    public ApiError? CheckWrite(string channel, ChannelPlace place, long logEpoch)
    {
        var role = Snapshot();
        return Apply(role.CheckWrite(channel, place, logEpoch, UptimeFor(role.Check)));
    }

    /// <summary>Null where clients may write these commands to the metadata <paramref name="head"/>.</summary>
    public ApiError? CheckCommands(IReadOnlyList<MetadataCommand> commands, MetadataState head)
    {
        var role = Snapshot();
        return Apply(role.CheckCommands(commands, head, UptimeFor(role.Check)));
    }

    /// <inheritdoc cref="RoleSnapshot.CheckUsers"/>
    public ApiError? CheckUsers() => Snapshot().CheckUsers();

    /// <summary>Null where consumer groups are coordinated here.</summary>
    public ApiError? CheckGroups()
    {
        var role = Snapshot();
        return Apply(role.CheckGroups(UptimeFor(role.Check)));
    }

    /// <summary>See <see cref="TransactionCompletion.IsOver"/>.</summary>
    public bool IsOver(string channel, long txnId) => OutcomeOfOrphan(channel, txnId) is not null;

    /// <summary>See <see cref="TransactionCompletion.OutcomeOfOrphan"/>.</summary>
    public bool? OutcomeOfOrphan(string channel, long txnId) => Snapshot().OutcomeOfOrphan(channel, txnId);

    /// <summary>The other clusters have been asked for their roles: see <c>PromotionWatch</c>.</summary>
    public void Checked(PromotionCheck check)
    {
        _check = check;
        _checked.TrySetResult();
    }

    /// <inheritdoc cref="RoleSnapshot.UnrecordedPromotion"/>
    public SupersessionReport? UnrecordedPromotion() => Snapshot().UnrecordedPromotion();

    /// <inheritdoc cref="RoleSnapshot.StateAsSecondary"/>
    public MirrorState? StateAsSecondary(MetadataState metadata) => (Snapshot() with { Metadata = metadata }).StateAsSecondary();

    /// <inheritdoc cref="RoleSnapshot.Rivals"/>
    public IReadOnlyList<MirrorRoleView> Rivals(MirrorRoleView? told) => Snapshot().Rivals(told);

    /// <inheritdoc cref="RoleSnapshot.PromotedUnder"/>
    public string? PromotedUnder(ReplicateStanding standing) => Snapshot().PromotedUnder(standing);

    /// <inheritdoc cref="RoleSnapshot.PromotionUnder"/>
    public MirrorRoleView? PromotionUnder(ReplicateStanding standing) => Snapshot().PromotionUnder(standing);

    /// <inheritdoc cref="RoleSnapshot.DoubtsPromotionOf"/>
    public bool DoubtsPromotionOf(string target) => Snapshot().DoubtsPromotionOf(target);

    /// <summary>
    /// The configuration, once it is of <paramref name="version"/> or later. An older one where that is not heard in time.
    /// </summary>
    public async Task<ReplicateStanding> HeardAsync(long version, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var (changed, standing) = (heard.Changed, heard.Now);
            var left = HearWithin - time.GetElapsedTime(began);
            if ((standing is { Role: not { Basis.IsRedacted: true } } && standing.Version >= version) || left <= TimeSpan.Zero)
            {
                return standing ?? throw MirrorAccess.Changing.ToException();
            }

            early.Ask();
            await changed.WaitAsync(left, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Where Kafka clients belong.</summary>
    public MirrorRoleView View()
    {
        var role = Snapshot();
        return role.View(UptimeFor(role.Check), isPaced: budget.SlowestPace > TimeSpan.Zero);
    }

    /// <summary>As <see cref="View"/>, but on a node that has just started only when its secondaries have been asked.</summary>
    /// <exception cref="ApiException">Unavailable: the node has not joined, and would claim that its cluster stands alone.</exception>
    public async Task<MirrorRoleView> CheckedViewAsync(CancellationToken ct)
    {
        if (!heard.HasJoined)
        {
            throw MirrorAccess.Changing.ToException();
        }

        if (Mirror is not null)
        {
            await _checked.Task.WaitAsync(ct);
        }

        return View();
    }

    /// <summary>
    /// The inputs are read in this order. A join sets the configuration before HasJoined, so the reverse order could take a secondary for
    /// a standalone cluster. The metadata comes after the check, since its epoch tells whether a reported promotion is old news.
    /// </summary>
    public RoleSnapshot Snapshot()
    {
        var mayHaveMissed = copy.MayHaveMissed;
        return new(ClusterId, heard.HasJoined, heard.Now, _check, copy.State, cluster.Known) { MayHaveMissedMetadata = mayHaveMissed };
    }

    /// <summary>Only a check that expires needs the time, so other clusters do not read the clock for every write.</summary>
    private TimeSpan UptimeFor(PromotionCheck? check) => check?.ExpiresAt is null ? TimeSpan.Zero : time.GetElapsedTime(0);

    private ApiError? Apply(WriteDecision decision)
    {
        if (decision.WantsHeartbeat)
        {
            early.AskSoon();
        }

        return decision.Refusal;
    }
}
