using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using static Baton.Core.Tests.Coordination.Groups.Consumers;

namespace Baton.Core.Tests.Coordination.Groups;

/// <summary>Runs each cell of the table in docs/design/consumer-groups.md, "States and events".</summary>
public sealed class GroupRuleTests
{
    private const string Leader = "leader", Static = "static", Dynamic = "dynamic", New = "new", Replaced = "replaced", Given = "given";
    private const int SessionSeconds = 10, RebalanceSeconds = 60;

    private static readonly string[] Members = [Leader, Static, Dynamic];

    private static readonly Dictionary<string, Func<GroupRuleTests, string>> Events = new(StringComparer.Ordinal)
    {
        ["JoinGroup without an id"] = t => t.Join(Request("") with { KnowsItsId = true }),
        ["JoinGroup with the id that was given"] = t => t.Join(Request(t.PendingId())),
        ["JoinGroup without an id, before version 4"] = t => t.Join(Request("")),
        ["JoinGroup of a new instance"] = t => t.Join(Request("") with { InstanceId = "other", KnowsItsId = true }),
        ["JoinGroup of a follower, unchanged"] = t => t.Join(Request(Dynamic)),
        ["JoinGroup of the leader, unchanged"] = t => t.Join(Request(Leader)),
        ["JoinGroup with other metadata"] = t => t.Join(Request(Dynamic, owned: 1)),
        ["JoinGroup of a restarted follower"] = t => t.Join(Restarted(Static)),
        ["JoinGroup of a restarted leader"] = t => t.Join(Restarted(Leader)),
        ["JoinGroup of a restarted leader, before version 9"] = t => t.Join(Restarted(Leader) with { CanSkipAssignment = false }),
        ["JoinGroup of a restarted member whose vote selects another protocol"] =
            t => t.Join(Restarted(Static) with { Protocols = [.. Request(Static).Protocols.Reverse()] }),
        ["JoinGroup of a restarted member with other topics"] =
            t => t.Join(Restarted(Static) with { Protocols = [new("range", Subscription('u'))] }),
        ["JoinGroup of a restarted leader, after partitions were added"] = t =>
        {
            t.Group.PartitionsOf = _ => Members.Length + 1;
            return t.Join(Restarted(Leader));
        },
        ["JoinGroup with an unknown id"] = t => t.Join(Request("other")),
        ["JoinGroup with an unknown instance id"] = t => t.Join(Request(Dynamic) with { InstanceId = "other" }),
        ["JoinGroup with another member's instance id"] = t => t.Join(Request(Dynamic) with { InstanceId = Static }),
        ["JoinGroup without protocols"] = t => t.Join(Request("") with { Protocols = [] }),
        ["JoinGroup without a common protocol"] = t => t.Join(Request("") with { Protocols = [new("other", default)] }),
        ["JoinGroup of another protocol type"] = t => t.Join(Request("") with { ProtocolType = "connect" }),
        ["JoinGroup with a session timeout below 6 s"] = t => t.Join(Request("") with { SessionTimeout = TimeSpan.FromSeconds(5.999) }),
        ["JoinGroup of all members"] = t => t.JoinAll(),
        ["SyncGroup of a follower"] = t => t.Sync(Dynamic),
        ["SyncGroup of the leader"] = t => t.Sync(Leader),
        ["SyncGroup of another generation"] = t => t.Sync(Dynamic, s => s with { Generation = s.Generation + 1 }),
        ["SyncGroup with another protocol"] = t => t.Sync(Dynamic, s => s with { Protocol = "sticky" }),
        ["SyncGroup with a replaced id"] = t => t.Sync(Replaced, s => s with { InstanceId = Static }),
        ["Heartbeat"] = t => t.Heartbeat(Dynamic),
        ["Heartbeat of another generation"] = t => Shown(t.Group.Heartbeat(Dynamic, null, t._generation - 1, t.Now)),
        ["Heartbeat with an unknown instance id"] = t => Shown(t.Group.Heartbeat(Static, "other", t._generation, t.Now)),
        ["Heartbeat with a replaced id"] = t => Shown(t.Group.Heartbeat(Replaced, Static, t._generation, t.Now)),
        ["LeaveGroup"] = t => Shown(t.Group.Leave(Dynamic, null, t.Now)),
        ["LeaveGroup by instance id alone"] = t => Shown(t.Group.Leave("", Static, t.Now)),
        ["LeaveGroup of all members"] = t => t.LeaveAll(),
        ["LeaveGroup with an id that has not joined yet"] = t => Shown(t.Group.Leave(t.PendingId(), null, t.Now)),
        ["LeaveGroup with a replaced id"] = t => Shown(t.Group.Leave(Replaced, Static, t.Now)),
        ["OffsetCommit"] = t => t.Commit(isTransactional: false),
        ["OffsetCommit of another generation"] = t => Shown(t.Group.CheckCommit(Dynamic, null, t._generation - 1, t.Now)),
        ["OffsetCommit with a replaced id"] = t => Shown(t.Group.CheckCommit(Replaced, Static, t._generation, t.Now)),
        ["OffsetCommit from outside the group"] = t => Shown(t.Group.CheckCommit("", null, -1, t.Now)),
        ["TxnOffsetCommit"] = t => t.Commit(isTransactional: true),
        ["OffsetDelete of a subscribed topic"] = t => t.DeleteOffset("t"),
        ["OffsetDelete of another topic"] = t => t.DeleteOffset("u"),
        ["DeleteGroups"] = t => Shown(t.Group.Delete()),
        ["session timeout of a member"] = t => t.PassSession(() => { }),
        ["session timeout of a member that only commits"] = t => t.PassSession(() => t.Commit(isTransactional: false)),
        ["session timeout of a member that only commits in transactions"] = t => t.PassSession(() => t.Commit(isTransactional: true)),
        ["session timeout of a member that has sent SyncGroup"] = t =>
        {
            t.Sync(Dynamic);
            return t.PassSession(() => { });
        },
        ["rebalance timeout, for a dynamic member"] = t => t.PassRebalance(Dynamic),
        ["rebalance timeout, for a static member"] = t => t.PassRebalance(Static),
    };

    private readonly Consumers _all = new(firstDelay: TimeSpan.FromSeconds(1));
    private int _generation;

    private GroupCoordination Group => _all.Group;

    private TimeSpan Now => _all.Now;

    public static TheoryData<string, GroupState, string> Cells()
    {
        var rows = File.ReadLines(Path.Combine(DocsPage.Root, "docs/design/consumer-groups.md"))
            .SkipWhile(line => !line.StartsWith("| event | Empty |", StringComparison.Ordinal))
            .TakeWhile(line => line.Length > 0)
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            .ToList();
        var cells = new TheoryData<string, GroupState, string>();
        foreach (var row in rows.Skip(2))
        {
            for (var column = 1; column < row.Length; column++)
            {
                cells.Add(row[0], Enum.Parse<GroupState>(rows[0][column]), row[column]);
            }
        }

        return cells;
    }

    [Fact]
    public void The_table_has_every_event_in_every_state() =>
        Assert.Equal(Events.Count * Enum.GetValues<GroupState>().Length, Cells().Count);

    [Theory]
    [MemberData(nameof(Cells))]
    public void The_coordinator_does_what_the_table_says(string happens, GroupState state, string expected)
    {
        Reach(state);

        var response = Events[happens](this);

        var next = Group.State.ToString().Replace("Rebalance", "", StringComparison.Ordinal);
        Assert.Equal(expected, Group.State == state ? response : $"{response} → {next}");
    }

    // Two members prefer range, so either of them can change the vote.
    private static GroupJoin Request(string id, byte owned = 0)
    {
        string[] names = id == Dynamic ? ["sticky", "range"] : ["range", "sticky"];
        return Says(id, id is Leader or Static ? id : null, rebalance: RebalanceSeconds) with
        {
            Protocols = [.. names.Select(name => new GroupProtocol(name, Subscription('t', owned)))],
            CanSkipAssignment = true,
        };
    }

    private static GroupJoin Restarted(string id) => Request(id, owned: 1) with { MemberId = "" };

    private static string Shown(GroupError? error) => error switch
    {
        null => "waits",
        GroupError.None => "ok",
        GroupError.MemberIdRequired => "MEMBER_ID_REQUIRED",
        GroupError.UnknownMember => "UNKNOWN",
        GroupError.FencedInstanceId => "FENCED",
        GroupError.IllegalGeneration => "ILLEGAL",
        GroupError.RebalanceInProgress => "REBALANCE",
        GroupError.InconsistentProtocol => "INCONSISTENT",
        GroupError.InvalidSessionTimeout => "INVALID",
        GroupError.NonEmptyGroup => "NON_EMPTY",
        _ => $"{error}",
    };

    private void Reach(GroupState state)
    {
        Group.PartitionsOf = _ => Members.Length;
        Array.ForEach(Members, id => _all.Join(Request(id) with { MemberId = "" }, id));
        _all.Pass(2);
        Array.ForEach(Members, id => _generation = _all.Joined(id)!.Generation);
        if (state != GroupState.CompletingRebalance)
        {
            Array.ForEach(Members, id => Sync(id));
        }

        if (state == GroupState.Empty)
        {
            LeaveAll();
        }
        else if (state == GroupState.PreparingRebalance)
        {
            _all.Join(Request(""), New);
        }

        Assert.Equal(state, Group.State);
    }

    private string PendingId() => _all.Join(Request("") with { KnowsItsId = true }, Given)!.MemberId;

    private string Join(GroupJoin join)
    {
        var joined = _all.Join(join, "next");
        _all.Keep();
        joined ??= _all.Joined("next");
        return joined is { SkipAssignment: true } ? "ok, skips the assignment" : Shown(joined?.Error);
    }

    private string JoinAll()
    {
        Join(Request(Leader));
        Join(Request(Static));
        return Join(Request(Dynamic));
    }

    private string Sync(string id, Func<GroupSync, GroupSync>? change = null)
    {
        var assignments = Members.Index().ToDictionary(m => m.Item, m => (ReadOnlyMemory<byte>)Assignment((byte)m.Index));
        var sync = new GroupSync(id, null, _generation, "consumer", "range", assignments);
        var synced = Group.Sync(change?.Invoke(sync) ?? sync, Now);
        _all.Keep();
        return Shown((synced ?? _all.Synced(id))?.Error);
    }

    private string Heartbeat(string id) => Shown(Group.Heartbeat(id, null, _generation, Now));

    private string LeaveAll() => Shown(Group.Leave(Members.Append(New).Select(id => (id, (string?)null)), Now)[0]);

    private string Commit(bool isTransactional) => Shown(Group.CheckCommit(Dynamic, null, _generation, Now, isTransactional));

    private string DeleteOffset(string topic) =>
        Group.SubscribedTopics()!.Contains(topic) ? "GROUP_SUBSCRIBED" : Shown(Group.CheckOffsetDelete());

    private string PassSession(Action ofDynamic)
    {
        _all.Pass(SessionSeconds - 1);
        Heartbeat(Leader);
        Heartbeat(Static);
        ofDynamic();
        _all.Pass(1);
        return Heartbeat(Dynamic);
    }

    private string PassRebalance(string asking)
    {
        for (var second = 0; second < RebalanceSeconds; second++)
        {
            Array.ForEach(Members, id => Heartbeat(id));
            _all.Pass(1);
        }

        return Heartbeat(asking);
    }
}
