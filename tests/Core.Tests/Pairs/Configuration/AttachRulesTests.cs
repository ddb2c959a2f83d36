using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Pairs.Configuration;

/// <summary>Cluster a was the first primary and has 10 records. Cluster b got 5 of them, and c got 7.</summary>
public sealed class AttachRulesTests
{
    private static readonly StoredRole Alone = new(TopicFilter.All, null, []);
    private static readonly StoredRole Promoted = Alone with { PromotedFrom = "a" };
    private static readonly StoredRole Detached = Alone with { DetachedFrom = "a" };
    private static readonly ClusterHistory A = Of("a", Alone with { Peers = [new("b", "", null, null), new("c", "", null, null)] }, 0, 10);
    private static readonly ClusterHistory Superseded = A with { SupersededBy = "b" };
    private static readonly ClusterHistory Kept = A with { Standing = Alone };
    private static readonly ClusterHistory Secondary = Of("b", Alone with { Source = "a" }, 0, 5);

    private static readonly Dictionary<string, (ClusterHistory Target, ClusterHistory Source, string? Reason)> Cases =
        new(StringComparer.Ordinal)
        {
            ["a first attach"] = (new("b"), new("a"), null),
            ["a first attach, swapped"] = (New("a", "orders"), New("b"), "swapped, run `baton attach b --cluster a`"),
            ["a first attach of a cluster in use to another"] = (New("b", "tests"), New("a", "orders"), null),
            ["a first attach of an empty cluster to another"] = (New("b"), New("a"), null),
            ["a first attach to unread contents"] = (New("b", "tests"), new("a"), null),
            ["a first attach to a partition without a leader"] = (New("b", "tests"), new("a") { Contents = new([], 2, 1) }, null),
            ["a failback"] = (Superseded, B(Promoted, wrote: true), null),
            ["a failback before the old primary knows"] = (A, B(Promoted), null),
            ["a failback to an unreachable cluster"] = (Superseded, new("b") { Problem = "no response" }, null),
            ["a failback after a switchover to the third"] = (Superseded, Of("c", Alone, 1, 5), null),
            ["a failback to a successor that was deployed anew"] = (Superseded, new("b"), "deployed anew"),
            ["a failback to a detached cluster"] = (Superseded, C(Detached), "lacks them"),
            ["the third cluster, which was ahead"] = (C(Promoted), B(Promoted, wrote: true), null),
            ["the third cluster, to an unreachable one"] = (C(Promoted), new("b") { Problem = "no response" }, null),
            ["the third cluster, swapped"] = (B(Promoted, wrote: true), C(Promoted), "lacks them"),
            ["a promoted cluster to one that was detached earlier"] = (C(Promoted), B(Detached), "lacks them"),
            ["a failback, swapped"] = (B(Promoted), Superseded, "superseded"),
            ["swapped before the old primary knows"] = (B(Promoted), A, "superseded"),
            ["swapped while it is unreachable"] = (B(Promoted), new("a") { Problem = "no response" }, "superseded"),
            ["swapped after it was kept"] = (B(Promoted, wrote: true), Kept, "lacks them"),
            ["a promotion drill without writes"] = (B(Promoted), Kept, null),
            ["a new cluster to a superseded one"] = (new("d"), Superseded, "superseded"),
            ["a primary to a new cluster"] = (A, new("d"), "deployed anew"),
            ["a promoted cluster to a primary that was deployed anew"] = (B(Promoted), new("a"), "deployed anew"),
            ["a secondary to a primary that was deployed anew"] = (Secondary, new("a"), "baton promote"),
            ["the same with consent"] = (Of("b", Alone with { Source = "a", DiscardVersion = 3 }, 0, 5), new("a"), null),
            ["the same with a used consent"] = (Of("b", Alone with { Source = "a", DiscardVersion = 2 }, 0, 5), new("a"), "anew"),
            ["a detached cluster"] = (B(Detached), Kept, null),
            ["a detached cluster whose topic was deleted"] = (B(Detached), Kept with { Partitions = [] }, null),
            ["a detached cluster that took writes"] = (B(Detached, wrote: true), Kept, "in orders"),
            ["the same, detached twice"] = (B(Detached, wrote: true) with { State = A.State! with { Epoch = 9 } }, Kept, "in orders"),
            ["a primary to its detached secondary"] = (Kept, B(Detached), "lacks them"),
            ["the same without a record since"] = (Of("a", Alone, 0, 5), B(Detached, wrote: true), null),
        };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void An_attach_is_rejected_if_it_would_undo_a_promotion_or_retire_acknowledged_records(string name)
    {
        var (target, source, reason) = Cases[name];

        var error = AttachRules.Check(target, source, TopicFilter.All);

        Assert.Equal(reason is null ? null : ApiErrorCode.Conflict, error?.Code);
        Assert.Contains(reason ?? "", error?.Detail ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void Records_of_an_excluded_topic_do_not_count()
    {
        var topics = new TopicFilter(["*"], ["orders"]);

        Assert.Null(AttachRules.Check(B(Detached, wrote: true), Kept, topics));
        Assert.Null(AttachRules.Check(New("b", "orders"), New("a"), topics));
    }

    [Fact]
    public void A_target_that_could_not_be_read_is_not_taken_for_empty()
    {
        var target = new ClusterHistory("b") { Standing = Detached, Problem = "no leader" };

        Assert.Equal(ApiErrorCode.Unavailable, AttachRules.Check(target, Kept, TopicFilter.All)?.Code);
    }

    private static ClusterHistory New(string id, params string[] topicsWithRecords) => new(id) { Contents = new(topicsWithRecords, 2, 2) };

    private static ClusterHistory B(StoredRole role, bool wrote = false) => Of("b", role, 1, 5, wrote);

    private static ClusterHistory C(StoredRole role) => Of("c", role, 2, 7);

    // The record after the gap is a message if the cluster wrote, and else a transaction marker.
    private static ClusterHistory Of(string id, StoredRole role, long epoch, long copied, bool wrote = false)
    {
        var gap = copied + (epoch * LogGap.LsnsPerEpoch);
        var end = epoch == 0 ? new LogEnd(copied, 0, []) : new LogEnd(gap + 1, 0, [new(epoch, copied, gap)]);
        return new ClusterHistory(id)
        {
            Standing = role,
            State = new MirrorState(Guid.Empty, "a", ["a", "b", "c"], TopicFilter.All) { Epoch = epoch, Source = role.Source, Version = 2 },
            Partitions = [new("orders", new TopicOrigin("a", 1, DateTimeOffset.UnixEpoch), 0, 0, end, wrote ? end.Lsn : copied)],
        };
    }
}
