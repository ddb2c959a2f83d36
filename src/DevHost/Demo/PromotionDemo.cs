using System.Diagnostics;
using System.Globalization;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;

namespace Baton.DevHost.Demo;

/// <summary>
/// The story Baton exists for, with real processes. A leader is lost under load, and then a whole cluster, with a transaction whose commit
/// never arrived and a broadcast that arrived on half of its channels. The secondary is promoted, the old primary returns and becomes the
/// primary again, and Kafka clients run through all of it. Nothing is claimed that was not read back over HTTP.
/// </summary>
internal sealed class PromotionDemo
{
    private const string Half = "half-delivered";
    private const int Nodes = DemoRun.Nodes;
    private static readonly TimeSpan Patience = TwoClusters.Patience;
    private static readonly Dictionary<string, string> StepMeanings = new(StringComparer.Ordinal)
    {
        ["FenceIn"] = "takes the cluster lock and repeats the checks",
        ["Append"] = "every channel gets the forced configuration and rolls its open transactions back",
        ["Persist"] = "configuration, forced flag and version are stored",
        ["Supplement"] = "half-delivered broadcasts go to the channels that lack them",
        ["Report"] = "the report is stored with the operation",
    };

    /// <summary>Kafka clients log in. Requests are held longer than by default: a leader starts slowly on a busy machine.</summary>
    private static readonly Dictionary<string, string> GatewaySettings = new(StringComparer.Ordinal)
    {
        ["Kafka__TakesAnyone"] = "false",
        ["Gateway__HoldMs"] = "60000",
    };

    private readonly Narrator _narrator;
    private readonly LocalCluster _a;
    private readonly LocalCluster _b;
    private readonly int _messages;
    private readonly Dictionary<string, int> _shown = new(StringComparer.Ordinal);
    private readonly CancellationToken _cancellation;
    private readonly ReplicateCluster _entryA;
    private readonly ReplicateCluster _entryB;

    private PromotionDemo(Narrator narrator, LocalCluster a, LocalCluster b, int messages, CancellationToken cancellationToken)
    {
        _narrator = narrator;
        _a = a;
        _b = b;
        _messages = messages;
        _cancellation = cancellationToken;
        _entryA = Mirroring.EntryOf(a);
        _entryB = Mirroring.EntryOf(b);
    }

    /// <summary>Runs it.</summary>
    /// <param name="dataFolder">Where each run makes its folder.</param>
    /// <param name="messages">Messages written to each channel.</param>
    /// <param name="profile">The storage profile, or null.</param>
    /// <param name="cancellationToken">Ctrl-C.</param>
    /// <returns>0 when every observation was as expected, else 1.</returns>
    public static Task<int> RunAsync(string dataFolder, int messages, StorageProfile? profile, CancellationToken cancellationToken) =>
        DemoRun.RunAsync(
            dataFolder,
            new Conditions(profile),
            GatewaySettings,
            sharesStorage: true,
            run => new PromotionDemo(run.Narrator, run.A, run.B, messages, cancellationToken).TellAsync(),
            cancellationToken);

    private async Task TellAsync()
    {
        await new LostLeader(_narrator, _a, Nodes, _cancellation).TellAsync();
        await ReplicateFromAToBAsync();
        await using var kafka = await KafkaApplication.StartAsync(_narrator, _a, _b, _cancellation);
        await WriteToAAsync();
        await kafka.MirroredAsync();
        await RefuseOnPrimaryAsync();
        var (broadcast, underWay) = await WriteMoreToAAsync();
        await kafka.WriteUnmirroredAsync();
        await KillAAsync();
        await DeliverUnderWayAsync(broadcast, underWay);
        await RefuseOnSecondaryAsync();
        kafka.Promoting();
        await PromoteAsync();
        await kafka.ProducerResumedAsync();
        await ReadBackAsync(broadcast, underWay.TransactionId);
        await new ReturnOfThePrimary(_narrator, _a, _b, kafka, _cancellation).TellAsync();
        await kafka.FailBackAsync();
        await kafka.CheckAsync();
        await new UndoneMistake(_narrator, _a, _b, _cancellation).TellAsync();
    }

    private async Task ReplicateFromAToBAsync()
    {
        _narrator.Chapter("Cluster a is made primary, and b its secondary, which mirrors all topics");
        foreach (var (cluster, answer) in await Mirroring.AttachAsync(_a, _b, _cancellation))
        {
            _narrator.Say($"PUT /api/replicate-configuration to {cluster.ClusterId}: {answer.Outcome}, version {answer.Meta.Version}");
        }

        _narrator.Observe("Role of a", ClusterRole.Primary, (await _a.Client.ReplicateConfigurationAsync(_cancellation)).Role);
        _narrator.Observe("Role of b", ClusterRole.Secondary, (await _b.Client.ReplicateConfigurationAsync(_cancellation)).Role);
    }

    private async Task WriteToAAsync()
    {
        _narrator.Chapter("Clients write to a, and change data capture replicates the writes to b");
        foreach (var channel in _a.Channels)
        {
            var clock = Stopwatch.StartNew();
            foreach (var chunk in Enumerable.Range(1, _messages).Chunk(100))
            {
                _ = (await _a.Client.AppendAsync(channel, new([.. chunk.Select(i => Message($"{channel} message {i}"))]), _cancellation)).Value;
            }

            _narrator.Say($"{_messages} messages to {channel}, each durable when it was acknowledged, in {clock.ElapsedMilliseconds} ms");
        }

        for (var i = 0; i < _a.Channels.Count; i++)
        {
            // All that a shows: b also gets what was written before it was attached.
            var shown = await MessagesAsync(_a, _a.Channels[i]);
            _shown[_b.Channels[i]] = shown;
            await ClusterClient.UntilAsync("b has the messages", async () => await MessagesAsync(_b, _b.Channels[i]) == shown, Patience, _cancellation);
            _narrator.Observe($"{_b.Channels[i]}: messages replicated from {_a.Channels[i]} and readable", shown, await MessagesAsync(_b, _b.Channels[i]));
        }

        var direct = await _b.Client.AppendAsync(_b.Channels[0], new([Message("written to the secondary")]), _cancellation);
        _narrator.Observe("A direct write to the secondary", "409 ReplicateViolation", $"{direct.Status} {direct.Problem?.Code}");
    }

    private async Task<(BroadcastView Broadcast, UnderWay UnderWay)> WriteMoreToAAsync()
    {
        _narrator.Chapter("b's nodes are briefly down, so CDC waits while clients keep writing to a");
        for (var i = 0; i < Nodes; i++)
        {
            await _b.KillNodeAsync(i);
        }

        var broadcast = await _a.Client.CreateBroadcastAsync(
            new("createCollection", [.. _a.Channels.Select(c => c + "_v1")], Encoding.UTF8.GetBytes(Half), [new(ResourceDomain.Collection, "orders")]), _cancellation);
        _narrator.Say($"broadcast {broadcast.BroadcastId} (createCollection) to {string.Join(" and ", _a.Channels.Select(c => c + "_v1"))}");
        await ClusterClient.UntilAsync(
            "the broadcast is on every channel of a",
            async () => (await _a.Client.BroadcastAsync(broadcast.BroadcastId, _cancellation)).Value.State == BroadcastState.Tombstone,
            Patience,
            _cancellation);

        var first = _a.Channels[0];
        var begin = MessageRoutes.BeginTransaction.At(first).Sending(new BeginTransactionRequest(60_000));
        var begun = (await _a.Client.LeaderAsync(first, begin, asControlPlane: false, _cancellation)).Value;
        var transfer = new AppendRequest([Message("transfer: debit"), Message("transfer: credit")]);
        var append = MessageRoutes.AppendToTransaction.At(first).At(begun.TxnId).Sending(transfer);
        _ = (await _a.Client.LeaderAsync(first, append, asControlPlane: false, _cancellation)).Value;
        var commit = MessageRoutes.CommitTransaction.At(first).At(begun.TxnId);
        _ = (await _a.Client.LeaderAsync(first, commit, asControlPlane: false, _cancellation)).Value;
        _narrator.Say($"transaction {begun.TxnId} on {first}: begun, two messages, committed");
        return (broadcast, UnderWay.Of(await _a.Client.ReadAllAsync(first, Isolation.All, _cancellation), broadcast.BroadcastId));
    }

    private async Task DeliverUnderWayAsync(BroadcastView broadcast, UnderWay underWay)
    {
        _narrator.Chapter("b's nodes are back, and receive what a's CDC had in flight when a died");
        await Task.WhenAll(Enumerable.Range(0, Nodes).Select(i => _b.StartNodeAsync(i, _cancellation)));
        await _b.Client.WaitUntilServingAsync(_b.Channels, Patience, _cancellation);

        // Which bytes of a dying process arrive is chance: this demonstration sends them itself, taken from a's log, so that each run shows the same.
        var appended = await underWay.DeliverAsync(_b, _b.Channels[0], "a", _a.Channels[0], _cancellation);
        _narrator.Say(
            $"{appended} records of {_a.Channels[0]}, sent by the demo on a's behalf: "
            + "the broadcast on one of its two vchannels, and the transaction without its commit");

        // The node reports a replicated broadcast to its control plane after the record is durable.
        await ClusterClient.UntilAsync("b knows of the broadcast", async () => (await _b.Client.BroadcastAsync(broadcast.BroadcastId, _cancellation)).Body is not null, Patience, _cancellation);
        var known = (await _b.Client.BroadcastAsync(broadcast.BroadcastId, _cancellation)).Value;
        _narrator.Observe("Broadcast on b waits for", $"{_b.Channels[1]}_v1", string.Join(", ", known.PendingVChannels));
        _narrator.Observe(
            "Open transactions on b", underWay.TransactionId.ToString(CultureInfo.InvariantCulture), string.Join(", ", (await _b.Client.StatusAsync(_b.Channels[0], _cancellation)).OpenTransactions));
    }

    private async Task<int> MessagesAsync(LocalCluster cluster, string channel) =>
        (await cluster.Client.ReadAllAsync(channel, Isolation.Committed, _cancellation)).Count(IsMessage);

    private async Task RefuseOnPrimaryAsync()
    {
        _narrator.Chapter("A force update promotes a secondary in an emergency: the primary rejects it");
        await RefuseAsync(_a, RefusedForceUpdate.OnPrimary(_entryA));
    }

    private async Task KillAAsync()
    {
        _narrator.Chapter("Cluster a dies");
        var processes = _a.ProcessIds;
        await _a.KillEverythingAsync();
        _narrator.Say(
            $"SIGKILL to all of a: control plane, nodes and gateway (processes {string.Join(", ", processes)} and the function app)");
        bool gone;
        try
        {
            _ = await _a.Client.CallAsync(TopologyRoutes.ReadTopology, _cancellation);
            gone = false;
        }
        catch (HttpRequestException)
        {
            gone = true;
        }

        _narrator.Observe("Cluster a no longer responds", gone);
    }

    private async Task RefuseOnSecondaryAsync()
    {
        _narrator.Chapter("b rejects invalid force updates: one request for each check");
        foreach (var refused in RefusedForceUpdate.OnSecondary(_entryB, _entryA))
        {
            await RefuseAsync(_b, refused);
        }

        await RefuseAsync(_b, new("the general validator", new([_entryB with { Uri = "not a uri" }]), null));
        _narrator.Observe(
            "Role of b after these requests", ClusterRole.Secondary, (await _b.Client.ReplicateConfigurationAsync(_cancellation)).Role);
    }

    private async Task RefuseAsync(LocalCluster cluster, RefusedForceUpdate refused)
    {
        var answer = await cluster.Client.UpdateReplicateConfigurationAsync(refused.Request, _cancellation);
        var asExpected = answer.Status == 400 && answer.Problem?.Code == nameof(ApiErrorCode.InvalidArgument) && (refused.Detail is null || answer.Problem.Detail == refused.Detail);
        _narrator.Observe($"Rejected, {refused.Check}", asExpected, $"{answer.Status} \"{answer.Problem?.Detail ?? answer.Text}\"");
    }

    private async Task PromoteAsync()
    {
        _narrator.Chapter("b is promoted");
        var clock = Stopwatch.StartNew();
        var answer = await _b.Client.UpdateReplicateConfigurationAsync(new(new([_entryB with { Token = null }]), ForceUpdate: true, WaitMs: 60_000), _cancellation);
        _narrator.Observe($"PUT /api/replicate-configuration with forceUpdate, {clock.ElapsedMilliseconds} ms", UpdateOutcome.Applied, answer.Body?.Outcome);
        if (answer.Value.Promotion is not { } promotion)
        {
            _narrator.Observe("The response contains the promotion's report", seen: false);
            return;
        }

        foreach (var step in promotion.Steps)
        {
            var what = StepMeanings.GetValueOrDefault(step.Name, string.Empty);
            var detail = step.Detail is null ? string.Empty : $" ({step.Detail})";
            _narrator.Say(string.Create(CultureInfo.InvariantCulture, $"   +{(step.At - promotion.Steps[0].At).TotalMilliseconds,5:0} ms  {step.Name,-10} {what}{detail}"));
        }

        _narrator.Observe("Channels promoted", _b.Channels.Count, promotion.Channels);
        _narrator.Observe("Transactions rolled back", 1, promotion.TransactionsRolledBack);
        _narrator.Observe("Broadcasts supplemented", 1, promotion.BroadcastsSupplemented);
        foreach (var last in promotion.LastReplicated)
        {
            _narrator.Say($"   {last.Channel}: last record from a at {last.At:HH:mm:ss.fff}");
        }

        var loss = promotion.EstimatedLossWindowMs is { } window
            ? $"what a acknowledged in its last {window} ms may be missing"
            : "b cannot tell how much is missing, since its nodes have not reached a after their restart";
        _narrator.Say($"   {loss}; elapsed {promotion.ElapsedMs} ms");
        var again = await _b.Client.UpdateReplicateConfigurationAsync(new(new([_entryB with { Token = null }]), ForceUpdate: true), _cancellation);
        _narrator.Observe("The same request, repeated", UpdateOutcome.Unchanged, again.Body?.Outcome);
        var operation = await _b.Client.OperationEndedAsync(answer.Value.OperationId!, Patience, _cancellation);
        _narrator.ObserveSucceeded($"Operation {operation.Id}", operation);
    }

    private async Task ReadBackAsync(BroadcastView broadcast, long transaction)
    {
        _narrator.Chapter("What b holds now, read back over HTTP");
        var meta = await _b.Client.ReplicateConfigurationAsync(_cancellation);
        _narrator.Observe("Role of b", ClusterRole.Standalone, meta.Role);
        _narrator.Observe("Configuration is marked as forced", true, meta.ForceUpdated);
        _narrator.Observe(
            "Configuration contains only b", "b", string.Join(", ", meta.Configuration?.Clusters?.Select(c => c?.ClusterId) ?? []));
        _narrator.Say($"configuration: version {meta.Version}, forced at {meta.ForceUpdateTimestamp:HH:mm:ss.fff}");

        var task = (await _b.Client.BroadcastAsync(broadcast.BroadcastId, _cancellation)).Value;
        _narrator.Observe($"Broadcast {broadcast.BroadcastId}", $"{BroadcastState.Tombstone}, nothing pending", $"{task.State}, {(task.PendingVChannels.Count == 0 ? "nothing" : string.Join(", ", task.PendingVChannels))} pending");
        foreach (var channel in _b.Channels)
        {
            var seen = await _b.Client.ReadAllAsync(channel, Isolation.Committed, _cancellation);
            var status = await _b.Client.StatusAsync(channel, _cancellation);
            _narrator.Observe($"{channel}: messages replicated from a and readable", _shown[channel], seen.Count(IsMessage));
            _narrator.Observe($"{channel}: copies of the broadcast", 1, seen.Count(m => m.BroadcastId == broadcast.BroadcastId && m.Type == WalRecordType.Broadcast));
            _narrator.Observe($"{channel}: messages of transaction {transaction} visible", 0, seen.Count(m => m.TxnId == transaction));
            _narrator.Observe($"{channel}: open transactions", 0, status.OpenTransactions.Count);
        }

        foreach (var channel in _b.Channels)
        {
            var written = await _b.Client.AppendAsync(channel, new([Message("written after the promotion")]), _cancellation);
            _narrator.Observe($"{channel} accepts writes", 200, written.Status);
        }
    }

    private static bool IsMessage(ReadMessage message) => message.Type is WalRecordType.Message or WalRecordType.TxnBody;

    private static MessageBody Message(string text) => new(Encoding.UTF8.GetBytes(text));
}
