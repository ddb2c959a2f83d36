using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Log.Channels;

/// <summary>Each condition for a repeat, for every kind of client's producer, in a live, a replayed and a restored partition.</summary>
public sealed class RepeatTableTests
{
    public static IEnumerable<object[]> Producers =>
        from id in (long[])[0, KafkaStamp.FirstGatewayId - 2]
        from epoch in (short[])[0, short.MaxValue - 1]
        from txnId in (long[])[0, 5]
        from count in (int[])[1, 1_000]
        select new object[] { id, epoch, txnId, count };

    [Theory]
    [MemberData(nameof(Producers))]
    public void Only_a_batch_with_the_same_producer_sequences_and_digest_is_a_repeat(long id, short epoch, long txnId, int count)
    {
        var live = new LiveChannel();
        var written = new List<(KafkaBatch Batch, WriteAnswer Response)>();
        for (var number = 0; number < KafkaBatch.MostUnderWay; number++)
        {
            // Digests have either sign, and a gateway's batches between them have none.
            var batch = new KafkaBatch(new byte[61], count, new(id, epoch, number * count)) { Digest = (2 * number) - 9, TxnId = txnId };
            written.Add((batch, Append(live, batch).Answer!));
            Append(live, new KafkaBatch(new byte[61], 1, new(KafkaStamp.FirstGatewayId + number, 0, 0)));
        }

        foreach (var leader in new[] { live, live.With(live.Replay()), Restored(live) })
        {
            foreach (var (batch, response) in written)
            {
                AssertRemembered(leader, batch, response);
                AssertRemembered(leader, batch with { IsPipelined = true }, response);
                AssertRemembered(leader, batch with { MayFollowFormerTopic = true }, response);
            }

            var last = written[^1].Batch;
            AssertAppended(leader, last with { Stamp = last.Stamp!.After(count) });
            AssertAppended(leader, last with { Stamp = last.Stamp with { ProducerId = id + 1 }, TxnId = 2 * txnId });
        }
    }

    [Fact]
    public void Equal_records_at_the_same_sequence_of_the_next_epoch_are_appended()
    {
        var leader = new LiveChannel();
        var batch = new KafkaBatch(new byte[61], 1, new(7, 0, 0)) { Digest = 11 };
        AssertAppended(leader, batch);

        AssertAppended(leader, batch with { Stamp = new(7, 1, 0) });
    }

    [Fact]
    public void Equal_batches_without_a_sequence_are_all_appended()
    {
        var leader = new LiveChannel();
        ProducerStamp?[] producers = [null, null, new("app", 0), new("app", null), new("app", null)];

        var lsns = Array.ConvertAll(producers, p => leader.Append(new([]) { Kafka = new(new byte[61], 1), Producer = p }).Answer!.LastLsn);

        Assert.Equal([1, 2, 3, 4, 5], lsns);
    }

    private static void AssertRemembered(LiveChannel leader, KafkaBatch batch, WriteAnswer response)
    {
        KafkaBatch[] others =
        [
            batch with { Digest = batch.Digest ^ 2 },
            batch with { Digest = batch.Digest ^ long.MinValue },
            batch with { Count = batch.Count + 1 },
        ];
        Every.Item(others, other => Assert.Equal(ApiErrorCode.OutOfOrderSequence, Append(leader, other).Error?.Code));

        var retry = Append(leader, batch);
        Assert.Equal(response, retry.Answer);
        Assert.Empty(retry.Records);

        // The first attempt may still be on its way to storage.
        Assert.Equal(response.LastLsn, retry.DurableLsn);
    }

    private static void AssertAppended(LiveChannel leader, KafkaBatch batch)
    {
        var next = leader.Machine.LastLsn + 1;
        Assert.Equal(next, Append(leader, batch).Answer?.FirstLsn);
    }

    private static Prepared<WriteAnswer> Append(LiveChannel leader, KafkaBatch batch) => leader.Append(new([]) { Kafka = batch });

    private static LiveChannel Restored(LiveChannel live) => live.With(ChannelMachine.TryRestore(
        live.Machine.ClusterId, live.Machine.Channel, live.Machine.EncodeSnapshot(), out _, digests: live.Machine.EncodeDigests())!);
}
