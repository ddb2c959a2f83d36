using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Pairs.Roles;

// What a promotion would keep. Acknowledgements, read limits, the status and the dry run all ask ProtectionOf.
public readonly partial record struct RoleSnapshot
{
    /// <summary>Whether this is a primary on which everything has RPO 0: all mirrored topics, groups, transactions and users.</summary>
    public bool IsSynchronous => Mirror is { Secondaries.Count: > 0 } && ProtectionOf(topic: null).HasRpoZero();

    /// <summary>The patterns of the topics that wait for the secondaries of this primary while others do not; null for none.</summary>
    public IReadOnlyList<string>? SyncPatterns => Mirror is { Secondaries.Count: > 0 } && !IsSynchronous ? Chosen?.Patterns : null;

    // The witness keeps a secondary that it does not list from being promoted, so nothing waits for that one.
    private bool IsAlone => Mirror is { Secondaries.Count: > 0, Witness.Phase: WitnessPhase.Alone };

    private SyncTopics? Chosen => IsAlone ? null : Metadata.Mirror?.SyncTopics;

    /// <summary>
    /// What a promotion would keep of a topic. A copy is judged by its metadata and not by its role: a promotion changes the role first,
    /// and sets records aside afterwards. A primary has RPO 0 as soon as either says so, and for as long as either does.
    /// </summary>
    /// <param name="topic">Its Kafka name; null for what only the RPO of the whole pair covers, such as groups and users.</param>
    /// <param name="copies">Decides between the results that have RPO 0, so writers and readers need not know it.</param>
    public TopicProtection ProtectionOf(string? topic, TopicCopies copies = TopicCopies.Unknown)
    {
        var (role, state) = (Mirror, Metadata.Mirror);
        if (role is null or PairRole.ReadOnlyCopy || (role.Peers.Count == 0 && state is not { IsCopy: true }))
        {
            return TopicProtection.NoSecondary;
        }

        if (topic is not null && (!role.Topics!.Matches(topic) || IsCopyingTopic(topic)))
        {
            return TopicProtection.NotMirrored;
        }

        var coversAll = role is { Secondaries.Count: > 0, MaxLagMs: 0 } || state?.Sync is { Waits: true };
        if (!coversAll && (topic is null || Chosen?.Matches(topic) != true))
        {
            return TopicProtection.Asynchronous;
        }

        return copies switch
        {
            TopicCopies.Shortened => TopicProtection.PartialHistory,
            TopicCopies.Complete when topic is not null && TopicFilter.MatchesAny(ConfirmedPatterns(), topic) => TopicProtection.Safe,
            _ => TopicProtection.Unconfirmed,
        };
    }

    /// <summary>The chosen patterns of whose topics the secondaries of the present configuration have the earlier records.</summary>
    public IReadOnlyList<string> ConfirmedPatterns() => (Mirror, Chosen) switch
    {
        // One that is attached again may still have the state from before its detach.
        (PairRole.Secondary, { } chosen) when Metadata.Mirror!.Version == Standing!.Version => chosen.Confirmed,
        (PairRole.Primary or PairRole.HandingOver, { } chosen) => chosen.Under(Standing!.Version).Confirmed,
        _ => [],
    };

    /// <summary>Whether a partition or a channel without a topic has RPO 0. A node that cannot tell assumes so.</summary>
    public bool HasRpoZero(string channel)
    {
        var mayMissChoice = Mirror is { Secondaries.Count: > 0 } && !IsAlone && (MayHaveMissedMetadata || Metadata.LastLsn == 0);
        var ofPair = ProtectionOf(topic: null);
        var mayHave = ofPair.HasRpoZero() || (ofPair == TopicProtection.Asynchronous && (mayMissChoice || Chosen is not null));
        return mayHave && PlaceOf(channel) switch
        {
            { Kind: ChannelKind.Mirrored, Topic: { } topic } =>
                mayMissChoice || ProtectionOf(topic.KafkaName).HasRpoZero(),

            // It carries the configuration, so a secondary learns of RPO 0 in order with its records.
            { Kind: ChannelKind.Plain } => Mirror is { Secondaries.Count: > 0, MaxLagMs: 0 },
            var place => place.Kind == ChannelKind.Unknown,
        };
    }

    /// <summary>Whether <paramref name="channel"/> is of a topic in <see cref="AddedTopics.Copying"/>, for which nothing waits.</summary>
    public bool IsCopying(string channel) => Metadata.Mirror is { } state && (state.Added is not null || state.Topics != Mirror?.Topics)
        && PlaceOf(channel).Topic is { } topic && IsCopyingTopic(topic.KafkaName);

    /// <summary>Whether a change of the metadata has RPO 0, if it concerns these topics, by their Kafka names.</summary>
    public bool HasRpoZero(IEnumerable<string> topics)
    {
        var snapshot = this;
        return ProtectionOf(topic: null).HasRpoZero() || (Chosen is not null && topics.Any(t => snapshot.ProtectionOf(t).HasRpoZero()));
    }

    /// <summary>Whether readers of <paramref name="channel"/> stop at what every promotion would keep.</summary>
    public bool LimitsReads(string channel, Isolation isolation)
    {
        var stopsAtCut = Metadata.IsCutting() || (isolation == Isolation.Committed && Metadata is { Mirror.IsCopy: true, Cut: not null });
        return (stopsAtCut || HasRpoZero(channel)) && PlaceOf(channel).Kind is ChannelKind.Mirrored or ChannelKind.Unknown;
    }

    /// <summary>Whether a secondary's first copy of <paramref name="channel"/> may leave out older records.</summary>
    public bool MayShorten(string channel) =>
        !MayHaveMissedMetadata && PlaceOf(channel).Topic is { } topic && Metadata.Mirror?.SyncTopics?.Matches(topic) != true;

    /// <summary>
    /// Whether a shortened copy of <paramref name="channel"/> is made anew, because its topic has just been chosen. The secondary lacks the
    /// newest records meanwhile, so this waits while the RPO of the pair promises them.
    /// </summary>
    public bool NeedsWholeCopy(string channel) => Mirror is { MaxLagMs: null } && SyncPatterns is not null
        && PlaceOf(channel).Topic is { } topic && Chosen!.Matches(topic)
        && (IsCopying(channel) || !TopicFilter.MatchesAny(Chosen.Confirmed, topic.KafkaName));

    // The role has new patterns before the metadata does. A node that may have missed metadata cannot tell that the topic has joined.
    private bool IsCopyingTopic(string topic) => Metadata.Mirror is { } state && !MayHaveMissedMetadata
        && (state.Added?.IsCopying(topic) == true || (!state.IsCopy && state.Topics != Mirror!.Topics && !state.Topics.Matches(topic)));
}
