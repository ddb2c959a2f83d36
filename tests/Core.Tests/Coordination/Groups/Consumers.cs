using System.Text;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Coordination.Groups;

/// <summary>A group with its clients: answers that come late are found by member.</summary>
internal sealed class Consumers(TimeSpan firstDelay = default)
{
    private readonly Dictionary<string, GroupJoined> _joined = new(StringComparer.Ordinal);
    private readonly Dictionary<string, GroupSynced> _synced = new(StringComparer.Ordinal);
    private int _ids;

    public GroupCoordination Group { get; private set; } = new("g", new GroupLimits(firstDelay, MaxMembers: 5));

    public TimeSpan Now { get; private set; }

    public static GroupJoin Says(
        string id = "", string? instance = null, string topic = "t", string protocol = "range", bool knows = false, int rebalance = 60) =>
        new(
            id,
            instance,
            "client",
            "/127.0.0.1",
            TimeSpan.FromSeconds(10),
            TimeSpan.FromSeconds(rebalance),
            "consumer",
            [new GroupProtocol(protocol, Bytes(topic))],
            knows);

    public static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Version 0 of a consumer's subscription. <paramref name="owned"/> stands for what changes with each restart.</summary>
    public static byte[] Subscription(char topic, byte owned = 0) => [0, 0, 0, 0, 0, 1, 0, 1, (byte)topic, 0, 0, 0, 1, owned];

    /// <summary>Version 0 of a consumer's assignment, with one partition of the topic "t".</summary>
    public static byte[] Assignment(byte partition) => [0, 0, 0, 0, 0, 1, 0, 1, (byte)'t', 0, 0, 0, 1, 0, 0, 0, partition, 0, 0, 0, 0];

    public GroupJoined? Join(GroupJoin join, string? newId = null)
    {
        newId ??= $"m{++_ids}";
        var answer = Group.Join(join, newId, Now);
        Take();
        return answer ?? Joined(join.MemberId.Length > 0 ? join.MemberId : newId);
    }

    /// <summary>The answer to a join that had waited; null while it waits.</summary>
    public GroupJoined? Joined(string id) => _joined.Remove(id, out var answer) ? answer : null;

    public GroupSynced? Sync(string id, int generation, string? instance = null, params (string Member, string Share)[] shares)
    {
        var answer = Group.Sync(
            new GroupSync(id, instance, generation, null, null, shares.ToDictionary(s => s.Member, s => Bytes(s.Share))), Now);
        Take();
        return answer ?? Synced(id);
    }

    public GroupSynced? Synced(string id) => _synced.Remove(id, out var answer) ? answer : null;

    /// <summary>The catalogue takes what there is.</summary>
    public GroupMembership? Keep()
    {
        if (Group.ToKeep is not var (change, membership))
        {
            return null;
        }

        Group.Kept(change, Now);
        Take();
        return membership;
    }

    public void Pass(double seconds)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds); Now < end;)
        {
            Now = Group.NextTick is { } next && next > Now && next < end ? next : end;
            Group.Tick(Now);
            Take();
        }
    }

    public GroupError Beat(string id, string? instance = null) => Group.Heartbeat(id, instance, Group.Generation, Now);

    /// <summary>Another coordinator goes on with what the catalogue has.</summary>
    public void MoveTo(GroupMembership? kept, TimeSpan? firstSession = null) =>
        Group = GroupCoordination.Restore("g", new GroupLimits(TimeSpan.Zero, MaxMembers: 5), kept, Now, firstSession);

    /// <summary>A group of two that has shared.</summary>
    public GroupMembership Two()
    {
        Join(Says());
        Join(Says());
        Join(Says("m1"));
        Joined("m2");
        Sync("m2", Group.Generation);
        Sync("m1", Group.Generation, null, ("m1", "0"), ("m2", "1"));
        var kept = Keep()!;
        Assert.Equal(GroupState.Stable, Group.State);
        Synced("m1");
        Synced("m2");
        return kept;
    }

    private void Take()
    {
        foreach (var joined in Group.TakeJoined())
        {
            _joined[joined.MemberId] = joined;
        }

        foreach (var (member, answer) in Group.TakeSynced())
        {
            _synced[member] = answer;
        }
    }
}
