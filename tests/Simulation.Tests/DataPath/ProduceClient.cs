using System.Text;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Kafka.Records;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;
using Baton.Simulation.Tests.Transactions;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>Sends a batch on a gateway's link, and checks that storage has it where the acknowledgement says.</summary>
internal sealed class ProduceClient(World world, Actor gateway, Region region, int partition)
{
    private Ledger Ledger => region.Partitions[partition];

    /// <summary>The bytes of <paramref name="batch"/> become the value of each record. Null if it must be sent again.</summary>
    public Task<Produced?> SendAsync(KafkaBatch batch) => region.RouteAsync(gateway, Ledger, route => SendAsync(route, batch));

    private async Task<Produced?> SendAsync(Route route, KafkaBatch batch)
    {
        var (epoch, text) = (route.Node.Epoch, Encoding.UTF8.GetString(batch.Bytes.Span));
        var header = new BatchHeader(Ledger.Channel, route.Term, Stamp: null, batch.IsPipelined, batch.TxnId);
        if (await world.Links.CallAsync(gateway, route, LinkApi.Produce, ProduceMessages.Write(header, Encode(batch))) is not { } response)
        {
            return null;
        }

        var (written, problem) = ProduceMessages.ReadResponse(response.Span);
        world.Note("produced")?.Add($"{text} at {route.Node.Id}/{Ledger.Channel}: {written?.LastLsn}{problem?.Detail}");
        if (written is null)
        {
            var code = Enum.Parse<ApiErrorCode>(problem!.Code);
            Assert.True(code != ApiErrorCode.Internal, problem.Detail);
            var isRetriable = code is ApiErrorCode.NotLeader or ApiErrorCode.Unavailable or ApiErrorCode.ReplicateViolation
                || (code == ApiErrorCode.OutOfOrderSequence && batch.IsPipelined);
            return isRetriable ? null : new Produced(new ApiError(code, problem.Detail), epoch);
        }

        var stored = Ledger.At(written.LastLsn);
        world.Check(Invariant.RecordsStay, stored?.Text == text, () => $"{Ledger} lacks {text}, acknowledged at {written.LastLsn}");
        world.Check(Invariant.BatchInItsTransaction, stored?.Record.TxnId == batch.TxnId, () => $"{text} is in another transaction");
        Ledger.PublishedLsn = Math.Max(Ledger.PublishedLsn, written.LastLsn);
        return new Produced(null, epoch, written.LastLsn);
    }

    private byte[] Encode(KafkaBatch batch)
    {
        const int CrcAt = 17, AttributesAt = 21, ProducerAt = 43, EpochAt = 51, SequenceAt = 53, Transactional = 0x10;
        var now = gateway.GetUtcNow().ToUnixTimeMilliseconds();
        var bytes = RecordBatch.Of([.. Enumerable.Range(0, batch.Count).Select(i => new KafkaRecord(i, now, null, batch.Bytes, []))]);
        var isAnonymous = batch.TxnId == 0 && world.Fault is PlantedFault.RetryLosesItsSequence or PlantedFault.PipelineIsReordered;
        WriteInt16BigEndian(bytes.AsSpan(AttributesAt), (short)(batch.TxnId == 0 ? 0 : Transactional));
        WriteInt64BigEndian(bytes.AsSpan(ProducerAt), isAnonymous ? -1 : batch.Stamp!.ProducerId);
        WriteInt16BigEndian(bytes.AsSpan(EpochAt), batch.Stamp!.Epoch);
        WriteInt32BigEndian(bytes.AsSpan(SequenceAt), batch.Stamp.FirstSequence);
        WriteUInt32BigEndian(bytes.AsSpan(CrcAt), Crc32C.Compute(bytes.AsSpan(AttributesAt)));
        return bytes;
    }
}
