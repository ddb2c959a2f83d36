using System.Text.Json;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Channels;

/// <content>
/// The machine as bytes, so that opening a channel need not read its whole log: docs/design/formats.md, "Channel snapshot". All that
/// records brought about is in it. The highest tick observed is not: it is this process's clock, not the log's, and a channel opened
/// elsewhere starts without it in any case. Role and source are not either: the configuration tells them.
/// </content>
public sealed partial class ChannelMachine
{
    private const long VersionWithHistories = 3;

    /// <summary>Version 3, or 2 without a configuration, and then epochs and void tails.</summary>
    private const long VersionWithEpochs = 4;

    /// <summary>Version 4, and then open Kafka transactions and markers. The only one that is written.</summary>
    private const long VersionWithMarkers = 5;

    /// <summary>Without what is remembered of former sources. Later versions keep this form for a channel without a configuration.</summary>
    private const long VersionBeforeHistories = 2;

    /// <summary>Without the departure either.</summary>
    private const long VersionBeforeDepartures = 1;

    /// <summary>The state behind <see cref="LastLsn"/>. Machines that stand at the same place give the same bytes, however they got there.</summary>
    public byte[] EncodeSnapshot() => Encode(VersionWithMarkers);

    /// <summary>The digests of the producers' batches. They are stored apart.</summary>
    public byte[]? EncodeDigests() => _producers.EncodeDigests();

    private static long GateVersion(ReplicateConfiguration? configuration) =>
        configuration is null ? VersionBeforeHistories : VersionWithHistories;

    // Earlier versions are encoded only to check what was read.
    private byte[] Encode(long version)
    {
        var writer = new SnapshotWriter();
        writer.Number(version);
        writer.Text(ClusterId);
        writer.Text(Channel);
        writer.Number(LastLsn);
        writer.Number(LastTimeTick);
        WriteGate(writer, version >= VersionWithEpochs ? GateVersion(_gate.Configuration) : version);
        WriteTransactions(writer);
        _producers.WriteTo(writer);
        _broadcasts.WriteTo(writer);
        if (version >= VersionWithEpochs)
        {
            WriteEpochs(writer);
        }

        if (version >= VersionWithMarkers)
        {
            WriteKafkaTransactions(writer);
        }

        return writer.ToArray();
    }

    /// <summary>The machine that <see cref="EncodeSnapshot"/> was called on; it goes on with the record after its <see cref="LastLsn"/>.</summary>
    /// <param name="clusterId">The cluster that the channel is of.</param>
    /// <param name="channel">The channel.</param>
    /// <param name="content">The snapshot.</param>
    /// <param name="problem">Why the answer is null.</param>
    /// <param name="limits">Bounds. Where they are lower than those it was written under, the tables shrink as they next grow.</param>
    /// <param name="forgotten">Its <see cref="Forgotten"/>, which a partition's leader needs.</param>
    /// <param name="digests">Its <see cref="EncodeDigests"/>.</param>
    /// <param name="skipped">Its <see cref="Skipped"/>.</param>
    /// <param name="isUnused">Its <see cref="IsUnused"/>.</param>
    /// <returns>Null where the content is damaged, of an unknown version, or another channel's: the log itself is then to be read.</returns>
    public static ChannelMachine? TryRestore(
        string clusterId,
        string channel,
        ReadOnlyMemory<byte> content,
        out string? problem,
        ChannelLimits? limits = null,
        ForgottenProducers? forgotten = null,
        byte[]? digests = null,
        IReadOnlyList<LsnRange>? skipped = null,
        bool isUnused = false)
    {
        try
        {
            var machine = Read(clusterId, channel, content.Span, limits ?? ChannelLimits.Of(channel), out var version);
            machine._producers.Forgotten = forgotten ?? ForgottenProducers.None;
            machine.Skipped = skipped ?? [];
            machine._hasClientRecords = !isUnused && machine.LastLsn > 0;
            if (digests is not null)
            {
                machine._producers.RestoreDigests(digests);
            }

            // One state has one form, in each version: rows twice or out of order, numbers or JSON in another form, all show here.
            problem = machine.Encode(version).AsSpan().SequenceEqual(content.Span) ? null : "its encoding is not canonical";
            return problem is null ? machine : null;
        }
        catch (Exception e) when (e is WalFormatException or JsonException)
        {
            problem = e.Message;
            return null;
        }
    }

    private static ChannelMachine Read(string clusterId, string channel, ReadOnlySpan<byte> content, ChannelLimits limits, out long version)
    {
        var reader = new SnapshotReader(content);
        version = reader.Number("version");
        if (version is < VersionBeforeDepartures or > VersionWithMarkers)
        {
            throw reader.Wrong($"version {version} is unknown");
        }

        var (ofCluster, ofChannel) = (reader.Text("cluster"), reader.Text("channel"));
        if (!string.Equals(ofCluster, clusterId, StringComparison.Ordinal) || !string.Equals(ofChannel, channel, StringComparison.Ordinal))
        {
            throw reader.Wrong($"it belongs to channel {ofChannel} of cluster {ofCluster}");
        }

        var (lastLsn, lastTimeTick) = (reader.Number("last LSN"), reader.Number("last time tick"));
        var gate = ReadGate(clusterId, channel, version, ref reader);
        var transactions = ReadTransactions(limits.Transactions, ref reader);
        var producers = ProducerTable.ReadFrom(ref reader, limits);
        var broadcasts = BroadcastLog.ReadFrom(ref reader, limits.Broadcasts);
        var machine = new ChannelMachine(limits, gate, transactions, producers, broadcasts)
        {
            LastLsn = lastLsn,
            LastTimeTick = lastTimeTick,
        };
        if (version >= VersionWithEpochs)
        {
            machine.ReadEpochs(ref reader);
        }

        if (version >= VersionWithMarkers)
        {
            machine.ReadKafkaTransactions(ref reader);
        }

        return reader.Left == 0 ? machine : throw reader.Wrong($"{reader.Left} bytes are left over");
    }

    private void WriteGate(SnapshotWriter writer, long version)
    {
        // As it came: the order of its edges can matter, which a canonical form would lose. It was read from JSON, so it is JSON without loss.
        writer.Bytes(_gate.Configuration is null ? [] : JsonSerializer.SerializeToUtf8Bytes(_gate.Configuration, BatonJson.Options));
        writer.Number(_gate.ForcedBroadcastId);
        writer.Checkpoint(_gate.Checkpoint);
        writer.Flag(_gate.Transaction is not null);
        if (_gate.Transaction is { } transaction)
        {
            writer.Number(transaction.TxnId);
            writer.Number(transaction.BeginLsn);
            writer.Number(transaction.LastSourceLsn);
        }

        if (version > VersionBeforeDepartures)
        {
            writer.Flag(_gate.Departure is not null);
            if (_gate.Departure is { } departure)
            {
                writer.Text(departure.By);
                writer.Number(departure.BroadcastId);
                writer.Checkpoint(departure.From);
                writer.Flag(_gate.SentBack);
            }
        }

        if (version > VersionBeforeHistories)
        {
            writer.Flag(_gate.RemembersAll);
            writer.Number(_gate.SinceLsn);
            writer.Ranges(_gate.Missing);
            writer.Number(_gate.FormerSources.Count);
            foreach (var former in _gate.FormerSources)
            {
                writer.Text(former.ClusterId);
                writer.Text(former.Channel);
                writer.Number(former.Lsn);
                writer.Number(former.TimeTick);
                writer.Number(former.SinceLsn);
                writer.Number(former.ThroughLsn);
                writer.Flag(former.SentBack);
                writer.Ranges(former.Missing ?? []);
            }
        }
    }

    private static ReplicateGate ReadGate(string clusterId, string channel, long version, ref SnapshotReader reader)
    {
        var json = reader.Bytes("configuration");
        var configuration = json.IsEmpty ? null : JsonSerializer.Deserialize<ReplicateConfiguration>(json, BatonJson.Options) ?? throw reader.Wrong("configuration is null");
        version = version >= VersionWithEpochs ? GateVersion(configuration) : version;
        var forced = reader.Number("forced broadcast id");
        var checkpoint = reader.Checkpoint("checkpoint");
        var transaction = reader.Flag("replicated transaction")
            ? new ReplicatedTransaction(reader.Number("replicated transaction"), reader.Number("begin LSN"), reader.Number("last source LSN"))
            : null;
        var departure = version > VersionBeforeDepartures && reader.Flag("departure")
            ? new ReplicateDeparture(
                reader.Text("departure"),
                reader.Number("departure"),
                reader.Checkpoint("departure") ?? throw reader.Wrong("a departure without a checkpoint"))
            : null;
        var sentBack = departure is not null && reader.Flag("sent back");
        var gate = ReplicateGate.Of(clusterId, channel, configuration) with
        {
            ForcedBroadcastId = forced,
            Checkpoint = checkpoint,
            Transaction = transaction,
            Departure = departure,
        };
        if (version > VersionBeforeHistories)
        {
            return configuration is null ? throw reader.Wrong("a history without configuration") : gate with
            {
                RemembersAll = reader.Flag("remembers all"),
                SinceLsn = reader.Number("since LSN"),
                Missing = reader.Ranges("missing records"),
                FormerSources = ReadFormerSources(ref reader),
            };
        }

        return gate with
        {
            RemembersAll = configuration is null,
            FormerSources = departure is { From: var from }
                ? [new TakenHistory(from.ClusterId, from.Channel, from.Lsn, from.TimeTick) { SentBack = sentBack }]
                : [],
        };
    }

    private static TakenHistory[] ReadFormerSources(ref SnapshotReader reader)
    {
        var former = new TakenHistory[reader.Count("former sources")];
        for (var i = 0; i < former.Length; i++)
        {
            var (cluster, channel) = (reader.Text("former source"), reader.Text("former source"));
            former[i] = new TakenHistory(cluster, channel, reader.Number("LSN"), reader.Number("time tick"))
            {
                SinceLsn = reader.Number("since LSN"),
                ThroughLsn = reader.Number("through LSN"),
                SentBack = reader.Flag("sent back"),
                Missing = reader.Ranges("missing records") is { Count: > 0 } missing ? missing : null,
            };
        }

        return former;
    }

    private void WriteTransactions(SnapshotWriter writer)
    {
        var (open, ended) = (_transactions.Open.Where(s => s.ProducerId is null).ToList(), _transactions.Ended);
        writer.Number(open.Count);
        foreach (var session in open)
        {
            writer.Number(session.TxnId);
            writer.Number(session.BeginLsn);
            writer.Number(session.KeepaliveMs);
            writer.Number(session.LastTimeTick);
            writer.Flag(session.Replicated);
        }

        writer.Number(ended.Count);
        foreach (var end in ended)
        {
            writer.Number(end.TxnId);
            writer.Number((long)end.State);
            writer.Number(end.Lsn);
            writer.Number(end.TimeTick);
            writer.Flag(end.ByConfiguration);
        }
    }

    private static TransactionTable ReadTransactions(TransactionLimits limits, ref SnapshotReader reader)
    {
        var open = new TransactionSession[reader.Count("open transactions")];
        for (var i = 0; i < open.Length; i++)
        {
            var session = new TransactionSession(reader.Number("transaction id"), reader.Number("begin LSN"), reader.Number("keepalive"), reader.Number("last time tick"), reader.Flag("replicated"));

            // A keepalive that no expiry can be counted from was never granted.
            open[i] = session.Replicated || session.KeepaliveMs is >= 0 and <= long.MaxValue / TimeTicks.PerMillisecond ? session : throw reader.Wrong($"keepalive {session.KeepaliveMs}");
        }

        var ended = new EndedTransaction[reader.Count("ended transactions")];
        for (var i = 0; i < ended.Length; i++)
        {
            var end = new EndedTransaction(reader.Number("transaction id"), (TransactionState)reader.Number("state"), reader.Number("LSN"), reader.Number("time tick"), reader.Flag("by configuration"));
            ended[i] = end.State is TransactionState.Committed or TransactionState.RolledBack or TransactionState.Expired ? end : throw reader.Wrong($"state {(long)end.State}");
        }

        return TransactionTable.Restore(limits, open, ended);
    }
}
