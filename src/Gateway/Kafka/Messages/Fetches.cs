using System.Buffers.Binary;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Kafka.Topics;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Kafka.Messages;

/// <summary>
/// Reads for consumers. What leaders send is passed on as it is. A partition without a leader has nothing new, and no error: it would make
/// kafkajs leave its group.
/// </summary>
internal sealed class Fetches(TopicDirectory topics, ChannelReads reads, Brokers brokers)
{
    /// <summary>Bytes of one node's answer: each is held in memory, and clients ask again.</summary>
    private const int MaxBytes = 6 * 1024 * 1024;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    public async Task<FetchResponse> AnswerAsync(FetchRequest request, KafkaCall call)
    {
        if (request.SessionId != 0)
        {
            // There are no sessions: the client asks for all of its partitions each time.
            return new FetchResponse(0, KafkaError.FetchSessionIdNotFound, 0, []);
        }

        var (wanted, view) = (new List<Wanted>(), brokers.Last);
        foreach (var topic in request.Topics)
        {
            if (view.LeaderId(topic.Name, hasWritten: false) != view.Self.NodeId)
            {
                wanted.AddRange(topic.Partitions.Select(p => new Wanted(p, null) { Error = KafkaError.NotLeaderOrFollower }));
                continue;
            }

            foreach (var partition in topic.Partitions)
            {
                // A catalogue without a leader is waited for once.
                var isAway = wanted is [.., { Partition: null, Error: KafkaError.None }];
                wanted.Add(isAway ? new Wanted(partition, null) : await FindAsync(topic.Name, partition, call.Aborted));
            }
        }

        var known = wanted.Where(w => w.Partition is not null).ToArray();
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(request.MaxWaitMs, 0, (int)MaxWait.TotalMilliseconds));
        await reads.AskAsync(
            known,
            w => w.Partition!.Channel,
            (leader, left, ct) => AskAsync(leader, request, left, call, ct),
            () => wanted.Any(w => w.Error != KafkaError.None || w.HasMore)
                || wanted.Sum(w => w.Records.Length) >= Math.Max(1, request.MinBytes),
            request.MinBytes > 0 && wanted.All(w => w.Error == KafkaError.None) ? wait : TimeSpan.Zero,
            call.Aborted);

        Fit(wanted, request.MaxBytes);

        // In the request's order, and each of its partitions: clients drop an answer that lacks one.
        var answers = new Queue<FetchedPartition>(wanted.Select(w => w.Answer()));
        var topicAnswers = request.Topics.Select(t => new FetchedTopic(t.Name, [.. t.Partitions.Select(_ => answers.Dequeue())]));
        return new FetchResponse(0, KafkaError.None, 0, [.. topicAnswers]);
    }

    // Each leader has kept to the bound by itself, and has given its first batch whole.
    private static void Fit(List<Wanted> wanted, int maxBytes)
    {
        var bytes = 0L;
        foreach (var one in wanted)
        {
            bytes += bytes == 0 ? one.Records.Length : one.CutTo(Math.Min(one.Asked.MaxBytes, maxBytes - bytes));
        }
    }

    private async ValueTask<Wanted> FindAsync(string topic, FetchPartition asked, CancellationToken ct)
    {
        try
        {
            var partition = await topics.FindAsync(topic, asked.Index, ct);
            return new Wanted(asked, partition) { Error = partition is null ? KafkaError.UnknownTopicOrPartition : KafkaError.None };
        }
        catch (ApiException)
        {
            // The catalogue has no leader, which says nothing of the partition.
            return new Wanted(asked, null);
        }
    }

    private async Task AskAsync(LeaderAsked<Wanted> leader, FetchRequest request, TimeSpan wait, KafkaCall call, CancellationToken ct)
    {
        var channels = leader.Wanted.Select(w => new ChannelToFetch(
            w.What.Partition!.Channel, w.What.Asked.Offset + 1, w.Term, Math.Clamp(w.What.Asked.MaxBytes, 0, MaxBytes)));
        var isolation = request.IsolationLevel == 0 ? Isolation.All : Isolation.Committed;
        var body = new Core.Api.FetchRequest(
            [.. channels],
            (int)wait.TotalMilliseconds,
            Math.Clamp(request.MinBytes, 1, MaxBytes),
            Math.Clamp(request.MaxBytes, 0, MaxBytes),
            isolation);
        if (await reads.SendAsync(leader, "/channels/fetch", body, wait, ct) is not { } answer)
        {
            return;
        }

        call.Keep(answer);
        var all = await answer.BodyAsync(ct);
        var batchesAt = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(all.Span);
        var head = JsonSerializer.Deserialize<FetchHead>(all.Span[sizeof(int)..batchesAt], BatonJson.Options)!;
        var batches = all[batchesAt..];
        foreach (var ((what, _), found) in leader.Wanted.Zip(head.Channels))
        {
            what.Take(found, batches[..found.Bytes]);
            batches = batches[found.Bytes..];
        }
    }

    /// <summary>A partition that a client asks for, and what there is of it.</summary>
    private sealed class Wanted(FetchPartition asked, KnownPartition? partition)
    {
        public FetchPartition Asked => asked;

        public KnownPartition? Partition => partition;

        public KafkaError Error { get; set; }

        public ReadOnlyMemory<byte> Records { get; private set; }

        /// <summary>More than fits: waiting would add nothing.</summary>
        public bool HasMore { get; private set; }

        public void Take(FetchedChannel found, ReadOnlyMemory<byte> records)
        {
            if (found.Error is ApiErrorCode.NotLeader or ApiErrorCode.Unavailable)
            {
                return;
            }

            partition!.Ends = found;
            Error = found.Error is null ? KafkaError.None : KafkaError.OffsetOutOfRange;
            (Records, HasMore) = (records, found.HasMore);
        }

        /// <summary>Keeps the batches that fit; their bytes.</summary>
        public int CutTo(long maxBytes)
        {
            var kept = Records.Length <= maxBytes ? Records.Length : 0;
            while (kept < Records.Length && kept + RecordBatch.First(Records[kept..]).Bytes.Length is var end && end <= maxBytes)
            {
                kept = end;
            }

            Records = Records[..kept];
            return kept;
        }

        public FetchedPartition Answer()
        {
            // Where nothing is known of the end, it is not said that the client is there.
            var ends = partition?.Ends ?? new FetchedChannel("", null, 0, asked.Offset + 2, asked.Offset + 2);
            return new FetchedPartition(asked.Index, Error, ends.EndLsn - 1, ends.StableLsn - 1, ends.FirstLsn - 1, [], -1, Records);
        }
    }
}
