using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Pairs.Roles;

/// <summary>What a node of cluster a may know, by name. Its peer is b. Topic orders is mirrored, and topic local is not.</summary>
internal static class RoleSituations
{
    public static readonly TimeSpan Uptime = TimeSpan.FromMinutes(1);

    private const long Version = 7;

    private static readonly TopicFilter Filter = new(["*"], ["local"]);
    private static readonly TopicFilter Narrower = new(["*"], ["local", "orders"]);
    private static readonly MirrorPeer B = new("b", "https://b.example", null, "b.example:9092");
    private static readonly StoredRole Leading = new(Filter, null, [B]);
    private static readonly StoredRole Following = Leading with { Source = "b" };
    private static readonly StoredRole Detached = new(Filter, null, []);
    private static readonly MirrorState Own = new(Guid.Empty, "a", ["a", "b"], Filter);
    private static readonly MirrorState Copied = Own.FollowedBy(Own, "b", Version);
    private static readonly MetadataState Topics = Catalogue.Of(new CreateTopic("orders", 1), new CreateTopic("local", 1));
    private static readonly MirrorRoleView Claim = new("b", "a", 2, "b", []) { PromotedFrom = "a", Epoch = 1 };

    private static RoleSnapshot Primary => Of(Leading, Own);

    private static RoleSnapshot Secondary => Of(Following, Copied);

    public static RoleSnapshot Named(string situation) => situation switch
    {
        "not joined" => new RoleSnapshot("a", HasJoined: false, null, null, MetadataState.Empty, null),
        "standalone" => Of(null, null),
        "metadata ahead" => Of(null, Copied),
        "primary" => Primary,
        "primary without metadata" => Primary with { Metadata = MetadataState.Empty },
        "primary with RPO 0" => Of(Leading with { MaxLagMs = 0 }, Own),
        "primary ending RPO 0" => Of(Leading, Own with { Sync = new SyncState(SyncPhase.Ending) }),
        "primary alone" => Of(Witnessed(WitnessPhase.Alone), Own),
        "secondary" => Secondary,
        "secondary with RPO 0" => Of(Following with { MaxLagMs = 0 }, Copied),
        "secondary with a cut" => Secondary with { Metadata = Secondary.Metadata.With(new SetCut(0, 0, new(default, false, true))) },
        "new secondary" => Of(Following, null),
        "narrower filter" => Of(Following with { Topics = Narrower }, Copied),
        "retired" => Secondary with { Metadata = Secondary.Metadata.With(new RetireTopic("orders", Topics.Topics["orders"].TopicId)) },
        "read-only" => Of(Detached with { ReadOnlyCopyOf = B }, Copied),
        "handing over" => Of(Leading with { HandingOverTo = "b" }, Own),
        "handed over" => Of(Following with { HandedOver = true }, Own),
        "metadata behind" => Of(Leading with { PrimarySince = Version }, Copied with { Version = Version - 1 }),
        "cutting" => Of(Leading, Own with { Epoch = 8, Promotion = new EpochPromotion(PromotionMode.Cut) }),
        "superseded" => Primary with { Standing = Primary.Standing! with { Superseded = new("b", 1, default) } },
        "awaiting its successor" => Of(Following, Own),
        "promoted but not yet recorded" => Primary with { Check = new PromotionCheck(Version, [Claim]) },
        "witness lost" => Of(Witnessed(WitnessPhase.Replaced), Own),
        "promoted" => Of(Detached with { PromotedFrom = "b", FormerPrimary = B }, Own),
        "promoted one replaced in turn" =>
            Of(Detached with { PromotedFrom = "b", FormerPrimary = B }, Own) with { Check = new PromotionCheck(Version, [Claim]) },
        "claim under an old configuration" => Primary with { Check = new PromotionCheck(Version - 1, [Claim]) },
        "claim of an old epoch" => Of(Leading, Own with { Epoch = 8 }) with { Check = new PromotionCheck(Version, [Claim]) },
        "claim with metadata behind" => Named("metadata behind") with { Check = new PromotionCheck(Version, [Claim]) },
        "not checked" => Primary with { Check = null },
        "check about to expire" => Primary with { Check = new PromotionCheck(Version, null, Uptime + TimeSpan.FromTicks(1)) },
        "check expired" => Primary with { Check = new PromotionCheck(Version, null, Uptime) },
        "pchannel named like a partition" => Primary with { Cluster = WithPChannel("orders-0") },
        _ => throw new ArgumentOutOfRangeException(nameof(situation), situation, "No situation has this name."),
    };

    private static RoleSnapshot Of(StoredRole? mirror, MirrorState? state) => new(
        "a",
        HasJoined: true,
        new ReplicateStanding(Version, Replicates: mirror is not null) { Mirror = mirror },
        new PromotionCheck(Version),
        state is null ? Topics : Topics.With(new SetMirrorState(state)),
        Cluster: null);

    private static StoredRole Witnessed(WitnessPhase phase) =>
        Leading with { Witness = new WitnessStanding("https://witness.example", null, 0, "pair") { Phase = phase } };

    private static ClusterState WithPChannel(string name) => ClusterState.Empty("a") with
    {
        Channels = new Dictionary<string, ChannelState>(StringComparer.Ordinal) { [name] = new("n1", 1, 1, [], 0) },
    };
}
