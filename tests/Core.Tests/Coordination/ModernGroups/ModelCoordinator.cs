using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Coordination.ModernGroups;

/// <summary>A request, and its response once there is one. A gateway repeats it until then.</summary>
internal sealed class ModelRequest(object body, string newId)
{
    public object Body => body;

    public string NewId => newId;

    public object? Response { get; set; }

    /// <summary>The member id under which it waits in the classic coordinator.</summary>
    public string? WaitsAs { get; set; }
}

/// <summary>One group with the real rules of both protocols and the real commands, put together as a node does.</summary>
internal sealed class ModelCoordinator(TopicCatalog catalog, int smallGroupSize = int.MaxValue)
{
    private const string Id = "g";

    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(20);

    private readonly Reconciler _rules = new(catalog, 100) { SmallGroupSize = smallGroupSize };
    private readonly List<ModelRequest> _waiting = [];
    private MemberDeadlines _deadlines = new(SessionTimeout);
    private GroupCoordination? _classic;
    private TimeSpan _now;

    public MetadataState State { get; private set; } = MetadataState.Empty;

    /// <summary>The group, while it has members of the consumer protocol.</summary>
    public ModernGroup? Modern => Stored?.Modern is { Members.IsEmpty: false } group ? group : null;

    /// <summary>A mistake that the model must find: an upgrade takes the last assignment for all that a member owns.</summary>
    public bool ForgetsRevocations { get; init; }

    public int Conversions { get; private set; }

    private ConsumerGroup? Stored => State.Groups.GetValueOrDefault(Id);

    private GroupCoordination Classic => _classic ??= GroupCoordination.Restore(Id, new(TimeSpan.FromSeconds(1)), Stored?.Membership, _now);

    private ClassicReconciler ClassicRules => new(_rules, catalog);

    public void Handle(ModelRequest request)
    {
        request.Response = request.Body is MemberHeartbeat heartbeat ? Heartbeat(heartbeat) : InUpgraded(request) ?? InClassic(request);
        Settle();
    }

    public void Leave(string memberId)
    {
        if (Modern is not { } group)
        {
            Classic.Leave(memberId, null, _now);
        }
        else if (group.Members.ContainsKey(memberId))
        {
            Write(_rules.Remove(group, [memberId]));
        }

        Settle();
    }

    public void Pass(TimeSpan time)
    {
        _now += time;
        if (Modern is not { } group)
        {
            Classic.Tick(_now);
        }
        else if (_deadlines.Expired(group, _now) is { Count: > 0 } expired)
        {
            Write(_rules.Remove(group, expired.Select(e => e.MemberId)));
        }
        else if (group.IsAssigning)
        {
            Write(_rules.Assign(group));
        }

        Settle();
    }

    /// <summary>The assignment of a classic group becomes durable.</summary>
    public void Persist()
    {
        if (_classic?.ToKeep is var (change, membership))
        {
            Append([new SetGroupMembership(Id, Id, membership)]);
            _classic.Kept(change, _now);
            Settle();
        }
    }

    public void FailOver()
    {
        State = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(State), out _)!;
        Forget();
    }

    private void Forget()
    {
        (_classic, _deadlines) = (null, new(SessionTimeout));
        _waiting.ForEach(request => request.WaitsAs = null);
        _waiting.Clear();
    }

    private HeartbeatResult Heartbeat(MemberHeartbeat request)
    {
        var upgrades = Modern is null && request.Epoch == MemberHeartbeat.Join;
        var result = _rules.Heartbeat(upgrades ? Upgrade() : Modern ?? ModernGroup.Empty, request);
        if (result.Error == GroupError.None)
        {
            if (upgrades)
            {
                Conversions += Math.Sign(Classic.Count);
                Forget();
            }

            _deadlines.Heard(request.MemberId, _now);
            Write(result.Next);
        }

        return result;
    }

    private ModernGroup Upgrade()
    {
        var group = GroupConversion.Upgrade(Classic.Membership(), Classic.State == GroupState.Stable, catalog).Group!;
        return ForgetsRevocations
            ? group with { Members = group.Members.SetItems(group.Members.Select(m => KeyValuePair.Create(m.Key, Forgotten(m.Value)))) }
            : group;

        static ModernMember Forgotten(ModernMember member) => member with { Revoking = [] };
    }

    private object? InUpgraded(ModelRequest request)
    {
        switch (Modern, request.Body)
        {
            case ({ } group, GroupJoin join):
                var (joined, result) = ClassicRules.Join(group, join, request.NewId);
                Heard(joined.MemberId, joined.Error);
                Write(result.Next, result.Next is { } next ? ClassicRules.LeaderAfter(next, joined.MemberId) : null);
                return Modern is null ? null : joined;
            case ({ } group, GroupSync sync):
                var synced = ClassicRules.Sync(group, sync);
                Heard(sync.MemberId, synced.Error);
                return synced;
            case ({ } group, ClassicHeartbeat heartbeat):
                var error = ClassicRules.Heartbeat(group, heartbeat.MemberId, heartbeat.InstanceId, heartbeat.Generation);
                Heard(heartbeat.MemberId, error);
                return error;
            default:
                return null;
        }
    }

    private object? InClassic(ModelRequest request)
    {
        var (response, memberId) = request.Body switch
        {
            GroupJoin join => ((object?)Classic.Join(join, request.NewId, _now), join.MemberId.Length > 0 ? join.MemberId : request.NewId),
            GroupSync sync => (Classic.Sync(sync, _now), sync.MemberId),
            ClassicHeartbeat h => (Classic.Heartbeat(h.MemberId, h.InstanceId, h.Generation, _now), h.MemberId),
            _ => throw new ArgumentException("Not a classic request.", nameof(request)),
        };
        if (response is null)
        {
            request.WaitsAs = memberId;
            _waiting.Add(request);
        }

        return response;
    }

    private void Heard(string memberId, GroupError error)
    {
        if (error is GroupError.None or GroupError.RebalanceInProgress)
        {
            _deadlines.Heard(memberId, _now, mustRejoin: error == GroupError.RebalanceInProgress);
        }
    }

    private void Settle()
    {
        var joined = (_classic?.TakeJoined() ?? []).Select(response => (response.MemberId, (object)response));
        foreach (var (memberId, response) in joined.Concat((_classic?.TakeSynced() ?? []).Select(s => (s.MemberId, (object)s.Answer))))
        {
            foreach (var request in _waiting.FindAll(r => r.WaitsAs == memberId))
            {
                (request.Response, request.WaitsAs) = (response, null);
                _waiting.Remove(request);
            }
        }
    }

    private void Write(ModernGroup? next, string? leader = null)
    {
        if (next is not null)
        {
            Conversions += next.IsAllClassic ? 1 : 0;
            Append(GroupConversion.Commands(State, Id, next, leader));
        }
    }

    private void Append(IEnumerable<MetadataCommand> commands)
    {
        var decoded = commands.Select(command => MetadataCodec.Decode(MetadataCodec.Encode(command))).ToList();
        Assert.Null(MetadataRules.CheckAll(State, Catalogue.At(0), decoded, out var next));
        State = next;
    }
}
