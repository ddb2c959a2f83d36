using System.Text.Json;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Core.Tests.Log.Channels;

namespace Baton.Core.Tests.Log.Producers;

/// <summary>A cluster's metadata and its one partition. The leaders of the two have a clock each.</summary>
internal sealed class ProducerCluster(string id)
{
    public const string Topic = "t";

    private static readonly ChannelLimits Limits = ChannelLimits.Default with { Producers = 4, RecentProducers = 4 };

    private readonly ChannelMachine _metadataLog = new(id, "__metadata");
    private readonly ProducerIdIssuer _issuer = new();

    public string Id => id;

    public DateTimeOffset MetadataClock { get; set; } = LiveChannel.Start.AddYears(2);

    public DateTimeOffset PartitionClock { get; set; } = LiveChannel.Start.AddYears(2);

    public MetadataState Metadata { get; private set; } = MetadataState.Empty;

    public ChannelMachine Partition { get; private set; } = new(id, "t-0", Limits);

    public List<(long Lsn, WalRecord Record)> Log { get; } = [];

    public long IssueId(ReplicateStanding? standing = null)
    {
        var (producerId, prepared) = _issuer.Prepare(_metadataLog, Metadata, standing, new(MetadataClock, default), TestMachine.Ids);
        _metadataLog.Apply(prepared.DurableLsn, prepared.Records.Single());
        Metadata = Metadata.Skip(prepared.DurableLsn);
        return producerId;
    }

    public void Write(MetadataCommand command)
    {
        var prepared = _metadataLog.PrepareAppend(LiveChannel.Messages("command"), new(MetadataClock, default));
        _metadataLog.Apply(prepared.DurableLsn, prepared.Records.Single());
        Metadata = Metadata.Apply(prepared.DurableLsn, TimeTicks.ToInstant(prepared.Answer!.TimeTick), command);
    }

    /// <summary>Deletes the topic if there is one, and begins an empty partition: of a new topic, or of a copy of the primary's.</summary>
    public void ReplaceTopic(ProducerCluster? primary = null)
    {
        Write(new DeleteTopic(Topic));
        Write(primary?.Metadata.Topics[Topic] is { } theirs
            ? new MirrorTopic(new(Topic, theirs.OriginIn(primary.Id), theirs.Generation, 0, 1, 1, theirs.Config))
            : new CreateTopic(Topic, 1, 1));
        Partition = new(id, Metadata.Topics[Topic].ChannelOf(0), Limits);
        Log.Clear();
    }

    /// <summary>Decides about a batch of one message as the partition's leader does, and appends nothing but an epoch's gap.</summary>
    public Prepared<WriteAnswer> Prepare(KafkaStamp stamp)
    {
        if (Partition.PrepareEpoch(Metadata.Mirror?.Epoch ?? 0) is { } gap)
        {
            Append(gap.Records.Single());
        }

        var batch = new KafkaBatch(new byte[61], 1, stamp) { IsOfNewProducer = Partition.IsNewProducer(Metadata, stamp) };
        return Partition.PrepareAppend(new([]) { Kafka = batch }, new(PartitionClock, default));
    }

    public ApiError? Produce(KafkaStamp stamp)
    {
        var prepared = Prepare(stamp);
        prepared.Records.ToList().ForEach(Append);
        return prepared.Error;
    }

    public void Append(WalRecord record)
    {
        Partition.Apply(Partition.LastLsn + record.Positions, record);
        Log.Add((Partition.LastLsn, record));
    }

    /// <summary>Begins the copy behind all that the primary has, as if its retention had deleted that.</summary>
    public void Skip(ChannelMachine primary) =>
        Append(new LogGap(0, primary.End.Epochs).ToRecord(0, primary.LastLsn, primary.LastTimeTick));

    public void ExpireProducers() => Partition.ExpireProducers(PartitionClock, long.MaxValue);

    /// <summary>Another leader opens the partition from a snapshot. One of a version before 0.5.0 has no bound.</summary>
    public void FailOver(bool hasBound = true)
    {
        var bound = JsonSerializer.Serialize(Partition.Forgotten, BatonJson.Options);
        var forgotten = hasBound
            ? JsonSerializer.Deserialize<ForgottenProducers>(bound, BatonJson.Options)
            : ForgottenProducers.Unknown(PartitionClock);
        Partition = ChannelMachine.TryRestore(id, Partition.Channel, Partition.EncodeSnapshot(), out _, Limits, forgotten)!;
    }
}
