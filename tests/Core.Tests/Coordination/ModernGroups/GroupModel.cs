using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Core.Tests.Coordination.Transactions;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Coordination.ModernGroups;

/// <summary>Mistakes around the rules, which the model must find.</summary>
public enum PlantedFault
{
    None,
    RespondsBeforeDurable,
    TakesNullAsNothingOwned,
    IgnoresRequestEpoch,
    LossyPromotionKeepsMembers,
    SwitchoverSkipsLastSync,
}

/// <summary>A broken invariant.</summary>
internal sealed class ViolationException(string message) : Exception(message);

/// <summary>
/// One group with the real rules, commands, snapshots, mirroring and promotion, behind a network that loses, delays and repeats. After
/// every step:
/// <list type="number">
/// <item>A consumer may commit each partition that it uses, unless it has expired or was fenced for another known reason.</item>
/// <item>No two consumers both use a partition and may commit it.</item>
/// <item>No epoch under which a consumer used a partition earlier is good for a commit once another uses it.</item>
/// </list>
/// </summary>
internal sealed class GroupModel
{
    private const string Id = "g";
    private const int ConsumerCount = 4;

    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(20);
    private static readonly string[] TopicNames = ["a", "b", "c"];
    private static readonly MirrorState Primary = new(Guid.Empty, "a", ["a", "b"], TopicFilter.All) { Sync = new(SyncPhase.On) };
    private static readonly TopicCatalog Patterns = new([], UserDirectory.Empty);

    private readonly Random _random;
    private readonly PlantedFault _fault;
    private readonly bool _isSynchronous;
    private readonly int _smallGroupSize;
    private readonly ModelConsumer[] _consumers;
    private readonly Dictionary<string, CatalogTopic> _topics = new(StringComparer.Ordinal);
    private readonly List<ModelCall> _requests = [];
    private readonly List<(ModelCall Call, HeartbeatResult Result)> _responses = [];
    private TopicCatalog _catalog = Patterns;
    private MemberDeadlines _deadlines = new(SessionTimeout);
    private MetadataState _state = Catalogue.Of(new SetMirrorState(Primary));
    private MetadataState _beforeLastWrite;
    private MetadataState _secondary = MetadataState.Empty;
    private MetadataState? _mirrored;
    private TimeSpan _now;
    private int _ids;

    public GroupModel(int seed, PlantedFault fault)
    {
        (_random, _fault, _isSynchronous) = (new(seed), fault, seed % 3 == 0);
        _smallGroupSize = seed % 2 == 0 ? int.MaxValue : 2;
        _consumers = [.. Enumerable.Range(0, ConsumerCount).Select(NewConsumer)];
        Array.ForEach(TopicNames, ChangeTopic);
        _beforeLastWrite = _state = _state.With(IdleState.Dated(_state, Id, Id, ModernGroup.Empty));
        Mirror();
    }

    /// <summary>How often a consumer has given up a partition on request.</summary>
    public int Revocations { get; private set; }

    private ModernGroup Group => _state.Groups[Id].Modern!;

    private Reconciler Rules => new(_catalog, 100) { SmallGroupSize = _smallGroupSize };

    public void Run(int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            Step();
            Check();
        }
    }

    /// <summary>Without further faults, every subscribed partition gets exactly one consumer, and heartbeats write nothing.</summary>
    public void Converge()
    {
        _requests.Clear();
        _responses.Clear();
        for (var round = 0; round < 40; round++)
        {
            Pass(TimeSpan.FromSeconds(1));
            Round(isFull: round == 0);
        }

        var settled = _state;
        Round(isFull: false);
        var wanted = _consumers.SelectMany(c => c.Wanted(_topics.Values)).Distinct().ToList();
        var used = _consumers.SelectMany(c => c.Owned).ToList();
        Require(ReferenceEquals(settled, _state), "steady heartbeats write");
        Require(Group is { State: "Stable", Members.Count: ConsumerCount }, "the group is not stable");
        Require(used.Count == wanted.Count && used.ToHashSet().SetEquals(wanted), "not every partition has one consumer");
        Require(_consumers.All(c => c.Epoch == Group.Epoch && c.Owned.IsSubsetOf(c.Wanted(_topics.Values))), "a consumer is behind");
    }

    private static void Require(bool holds, string otherwise) => _ = holds ? true : throw new ViolationException(otherwise);

    private static T Copied<T>(T value) =>
        JsonSerializer.Deserialize<T>(JsonSerializer.SerializeToUtf8Bytes(value, BatonJson.Options), BatonJson.Options)!;

    private void Round(bool isFull)
    {
        for (var slot = 0; slot < ConsumerCount; slot++)
        {
            var consumer = _consumers[slot] = _consumers[slot].HasStopped ? NewConsumer(slot) : _consumers[slot];
            consumer.Revoke();
            var call = consumer.Send(isFull);
            consumer.Receive(call, Coordinate(call));
            Check();
        }
    }

    private void Step()
    {
        var slot = _random.Next(ConsumerCount);
        var consumer = _consumers[slot];
        Action action = _random.Next(1_000) switch
        {
            < 200 when consumer.HasStopped => () => _consumers[slot] = NewConsumer(slot),
            < 200 => () => _requests.Add(consumer.Pending ?? consumer.Send(isFull: false)),
            < 215 when !consumer.HasStopped => () => _requests.Add(consumer.Send(isFull: true)),
            < 500 => DeliverRequest,
            < 790 => DeliverResponse,
            < 860 => () => Revocations += consumer.Revoke(),
            < 930 => () => Pass(TimeSpan.FromMilliseconds(_random.Next(600))),
            < 960 => Mirror,
            < 968 => () => consumer.Subscribe(_random, TopicNames),
            < 976 when !consumer.HasStopped => () => _requests.Add(consumer.Leave(rejoins: _random.Next(2) == 0)),
            < 979 => () => _consumers[slot] = NewConsumer(slot),
            < 986 => () => ChangeTopic(TopicNames[_random.Next(TopicNames.Length)]),
            < 994 => FailOver,
            < 997 => SwitchOver,
            _ => Promote,
        };
        action();
    }

    private ModelConsumer NewConsumer(int slot)
    {
        var consumer = new ModelConsumer($"m{++_ids}", slot == 0 ? "static" : null, _random.Next(4) == 0 ? RangeAssignor.Name : null);
        consumer.Subscribe(_random, TopicNames);
        return consumer;
    }

    private void ChangeTopic(string name)
    {
        if (!_topics.TryGetValue(name, out var topic))
        {
            _topics[name] = new(name, new Guid(++_ids, 0, 0, new byte[8]), _random.Next(1, 6));
        }
        else
        {
            _ = _random.Next(2) == 0 ? _topics.Remove(name) : (_topics[name] = topic with { Partitions = topic.Partitions + 1 }) is null;
        }

        _catalog = new(_topics.Values, UserDirectory.Empty, Patterns);
    }

    // Mostly the newest message, so that some are very late. One in five stays, and arrives again.
    private void DeliverRequest()
    {
        if (_requests.Count == 0 || (_requests.Count < 8 && _requests[^1].Deliveries > 0))
        {
            return;
        }

        var index = _random.Next(4) == 0 ? _random.Next(_requests.Count) : _requests.Count - 1;
        var call = _requests[index];
        _requests.RemoveAt(index);
        if (_random.Next(5) == 0)
        {
            _requests.Insert(0, call);
        }

        if (_random.Next(10) > 0 && Coordinate(call) is var result && _random.Next(10) > 0)
        {
            _responses.Add((call, result));
        }
    }

    private void DeliverResponse()
    {
        if (_responses.Count > 0 && _random.Next(_responses.Count) is var index)
        {
            var (call, result) = _responses[index];
            _responses.RemoveAt(index);
            call.Sender.Receive(call, result);
        }
    }

    private HeartbeatResult Coordinate(ModelCall call)
    {
        var request = _fault switch
        {
            PlantedFault.TakesNullAsNothingOwned => call.Request with { Owned = call.Request.Owned ?? new HashSet<PartitionId>() },
            PlantedFault.IgnoresRequestEpoch when call.Request.Epoch > 0 && Group.Members.TryGetValue(call.Request.MemberId, out var m)
                && !m.IsAway && call.Sender.Pending != call => call.Request with { Epoch = m.Epoch },
            _ => call.Request,
        };

        // The protocol cannot tell a late copy of a join or a leave from a new one.
        call.Sender.MayBeFenced |= request.Epoch <= 0 && (call.Deliveries > 0 || call.Sender.Pending != call);
        call.Deliveries++;
        var result = request.Validate() ?? Rules.Heartbeat(Group, request);
        if (result.Error == GroupError.None)
        {
            _deadlines.Heard(request.MemberId, _now);
        }

        Write(result.Next);
        return result;
    }

    private void Write(ModernGroup? next)
    {
        if (next is not null)
        {
            var commands = IdleState.Dated(_state, Id, Id, next).Select(c => MetadataCodec.Decode(MetadataCodec.Encode(c))).ToList();
            _beforeLastWrite = _state;
            Assert.Null(MetadataRules.CheckAll(_state, Catalogue.At(0), commands, out _state));
            Assert.Equal(Group.Members.Keys, _state.Groups[Id].Members.Select(m => m.MemberId), StringComparer.Ordinal);
            if (_isSynchronous)
            {
                Mirror();
            }
        }
    }

    private void Pass(TimeSpan time)
    {
        _now += time;
        if (_deadlines.Expired(Group, _now).Select(e => e.MemberId).ToList() is { Count: > 0 } expired)
        {
            Array.ForEach(_consumers, c => c.MayBeFenced |= expired.Contains(c.Id));
            Write(Rules.Remove(Group, expired));
        }
        else if (Group.IsAssigning)
        {
            Write(Rules.Assign(Group));
        }
    }

    private void Mirror()
    {
        var changes = Copied(PortableMetadata.Between(_mirrored, _state, "a"));
        var sync = new MetadataSync(_secondary, changes with { Cut = new(changes, 0) }, "b") { IsOnlySecondary = true };
        (_secondary, _mirrored) = (_secondary.With(sync.Commands("a", 1, new HashSet<string>())), _state);
        var difference = ModernGroupChange.Between(_secondary.Groups[Id].Modern, Group);
        Assert.Equal(new(_secondary.Groups[Id].Modern!.Epoch, _secondary.Groups[Id].Modern!.Assignor), difference);
    }

    private void FailOver()
    {
        var durable = _fault == PlantedFault.RespondsBeforeDurable ? _beforeLastWrite : _state;
        (_state, _mirrored, _deadlines) = (MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(durable), out _)!, null, new(SessionTimeout));
    }

    private void SwitchOver()
    {
        if (_fault != PlantedFault.SwitchoverSkipsLastSync)
        {
            Mirror();
        }

        TakeOver(_secondary);
    }

    private void Promote()
    {
        var isLossless = _isSynchronous || _fault == PlantedFault.LossyPromotionKeepsMembers;
        var mode = isLossless ? PromotionMode.Lossless : _random.Next(2) == 0 ? PromotionMode.Cut : PromotionMode.KeepAll;
        Array.ForEach(_consumers, c => c.MayBeFenced |= !_isSynchronous);
        TakeOver(TestCoordinator.Promoted(_secondary, mode));
    }

    // The former primary becomes the secondary, with whatever it has that the other lacks.
    private void TakeOver(MetadataState next)
    {
        (_state, _secondary, _mirrored, _deadlines) = (next.With(new SetMirrorState(Primary)), _state, null, new(SessionTimeout));
        _beforeLastWrite = _state;
        Mirror();
    }

    private void Check()
    {
        var owners = new Dictionary<PartitionId, string>();
        foreach (var consumer in _consumers)
        {
            foreach (var partition in consumer.Owned)
            {
                var mayCommit = MayCommit(consumer.Id, consumer.Epoch, partition);
                Require(mayCommit || consumer.MayBeFenced, $"{consumer.Id} has lost {partition} without revoking it");
                Require(!mayCommit || owners.TryAdd(partition, consumer.Id), $"{partition} has two owners");
            }
        }

        foreach (var consumer in _consumers)
        {
            foreach (var (partition, epoch) in consumer.Former.Where(f => owners.GetValueOrDefault(f.Key, consumer.Id) != consumer.Id))
            {
                Require(!MayCommit(consumer.Id, epoch, partition), $"{consumer.Id} may commit {partition} with its former epoch {epoch}");
            }
        }
    }

    private bool MayCommit(string memberId, int epoch, PartitionId partition) =>
        Group.CheckCommit(memberId, epoch, [partition]) == GroupError.None;
}
