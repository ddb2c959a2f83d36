using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Produce;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// The batches of one client connection for one partition, in order. All are pipelined to the leader, but only the oldest is ever waited
/// for, retried or failed. A batch without a producer id gets the queue's, so that a leader recognises it when it is sent again.
/// </summary>
/// <remarks>
/// <code>
/// the oldest batch                   the batches behind it
/// is written                         stay in flight, and more are sent
/// has any other outcome              are taken back, and sent again when the oldest is written
/// fails, and its client retries it   fail with the same error, so that the client retries all in order
/// is rejected for good               go on; the leader finds the gap, and those with the queue's id get a new one
/// </code>
/// A batch that is sent behind another is marked as pipelined, so no leader accepts it before that one. Therefore nothing is written
/// behind a batch that is not, and renumbering cannot write a batch twice. The queue keeps the state, and <see cref="QueueRules"/> decide.
/// </remarks>
internal sealed class PartitionQueue(string topic, int partition, PartitionQueues connection, BatchSender sender, IdSource ids)
{
    private const string PreviousNotWritten = "the previous batch was not written";

    private readonly Lock _lock = new();
    private readonly List<QueuedBatch> _batches = [];

    /// <summary>Where the first <see cref="_inFlight"/> batches were sent; null while there are none.</summary>
    private Pipeline? _pipeline;
    private int _inFlight;

    /// <summary>The last attempt failed, so the oldest batch goes alone.</summary>
    private bool _isProbing;
    private long _producerId = NewProducerId(ids);
    private int _sequence;

    /// <summary>The last batch of an idempotent producer that has left the queue as its oldest.</summary>
    private CompletedBatch? _last;

    /// <summary>The topic of the last pipeline. Another topic may take the name at any time.</summary>
    private long _topicId;

    public string Topic => topic;

    public int Partition => partition;

    /// <summary>Where the oldest batch is in flight.</summary>
    public Pipeline? Pipeline => _pipeline;

    /// <summary>Whether the last lookup found the partition.</summary>
    public bool Exists { get; set; }

    /// <summary>All queues of its connection.</summary>
    public PartitionQueues Connection => connection;

    /// <summary>It has no batches and no partition.</summary>
    public bool IsUnused => IsEmpty && !Exists;

    /// <summary>It has no batches.</summary>
    public bool IsEmpty => Oldest is null;

    /// <summary>The batch that all others wait for.</summary>
    public QueuedBatch? Oldest
    {
        get
        {
            lock (_lock)
            {
                return _batches.Count > 0 ? _batches[0] : null;
            }
        }
    }

    /// <summary>Queues a batch. Its bytes are not read any more when the task ends.</summary>
    public Task<ProducedPartition> AddAsync(QueuedBatch batch)
    {
        bool isFirst;
        lock (_lock)
        {
            isFirst = _batches.Count == 0;
            _batches.Add(batch);
            SendMore();
        }

        if (isFirst)
        {
            _ = RunAsync(batch);
        }
        else if (batch.IsTransactional)
        {
            _ = SendWhenKnownAsync(batch.TxnId);
        }

        return batch.Response.Task;
    }

    /// <summary>
    /// Rejects a batch as a broker does that is not the leader. The queue must be empty. Batches that the client has sent behind it
    /// fail as they do behind any batch that is not written.
    /// </summary>
    public void Redirect(QueuedBatch batch, int leaderId)
    {
        lock (_lock)
        {
            Complete(batch, KafkaError.NotLeaderOrFollower);
            batch.Response.SetResult(
                new ProducedPartition(partition, KafkaError.NotLeaderOrFollower, ErrorMessage: $"the leader is broker {leaderId}"));
        }
    }

    /// <summary>Sends the oldest batch on <paramref name="pipeline"/>, which the queue then owns, and the others behind it.</summary>
    public void Open(Pipeline pipeline)
    {
        lock (_lock)
        {
            (_pipeline, _topicId) = (pipeline, pipeline.TopicId);
            SendMore(opening: _batches[0]);
        }
    }

    /// <summary>Takes back all batches in flight. They may still be written.</summary>
    public void Rewind()
    {
        lock (_lock)
        {
            _batches.ForEach(batch => batch.Sent = null);
            _pipeline?.Dispose();
            (_pipeline, _inFlight, _isProbing) = (null, 0, true);
        }
    }

    /// <summary>Gives all batches a new producer id. The leader has said that the oldest cannot be written, so none behind it is.</summary>
    public void Renumber()
    {
        lock (_lock)
        {
            _batches.ForEach(batch => batch.Stamp = null);
            (_producerId, _sequence) = (NewProducerId(ids), 0);
        }
    }

    private static long NewProducerId(IdSource ids) => KafkaStamp.FirstGatewayId | KafkaStamp.NewProducerId(ids);

    private static bool Follows(QueuedBatch previous, KafkaStamp? next) =>
        previous.Stamp is { } stamp && next == stamp.After(previous.Records.Count);

    private async Task SendWhenKnownAsync(Task transaction)
    {
        // A failure is reported when the batch is the oldest.
        await transaction.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            SendMore();
        }
    }

    /// <summary>Runs while the queue has batches. Every failure goes to a batch's response.</summary>
    private async Task RunAsync(QueuedBatch first)
    {
        for (var next = first; next is { } oldest;)
        {
            try
            {
                next = Written(oldest, await sender.WriteAsync(this, oldest));
            }
            catch (Exception e)
            {
                next = Failed(oldest, e);
            }
        }
    }

    private QueuedBatch? Written(QueuedBatch batch, AppendResponse written)
    {
        lock (_lock)
        {
            _batches.RemoveAt(0);
            (_inFlight, _isProbing) = (Math.Max(_inFlight - 1, 0), false);
            Complete(batch, KafkaError.None);
            SendMore();
            if (_inFlight == 0)
            {
                // Also if the next batch still waits for its transaction: as the oldest, it opens its own pipeline.
                _pipeline?.Dispose();
                _pipeline = null;
            }

            batch.Response.SetResult(new ProducedPartition(
                partition, KafkaError.None, written.FirstLsn - 1, written.AppendTimeMs ?? -1, written.StartLsn - 1 ?? -1));
            return Oldest;
        }
    }

    private QueuedBatch? Failed(QueuedBatch batch, Exception failure)
    {
        lock (_lock)
        {
            Rewind();
            _batches.RemoveAt(0);
            (_producerId, _sequence) = (NewProducerId(ids), 0);
            if (failure is not ApiException e)
            {
                // Its client has gone, or the exception closes the connection.
                Complete(batch, KafkaError.RequestTimedOut);
                batch.Response.SetException(failure);
                return Oldest;
            }

            var (error, behind) = QueueRules.OnFailure(e.ToPartitionError(), batch.SequencesIn(_topicId), _last, batch.Quirks);
            Complete(batch, behind ?? error);
            if (behind is { } retriable)
            {
                var retry = new ProducedPartition(partition, retriable, ErrorMessage: PreviousNotWritten);
                _batches.ForEach(later => later.Response.SetResult(retry));
                _batches.Clear();
            }

            batch.Response.SetResult(new ProducedPartition(partition, error, RecordErrors: e.ToRecordErrors(), ErrorMessage: e.Message));
            return Oldest;
        }
    }

    private void SendMore(QueuedBatch? opening = null)
    {
        while (_pipeline is not null && _inFlight < _batches.Count && _batches[_inFlight] is { TxnId.IsCompletedSuccessfully: true } batch
            && _inFlight < QueueRules.Window(batch.IsIdempotent, _isProbing))
        {
            // It fails when it is the oldest. The batch for which the pipeline is being opened has just been checked.
            if (batch != opening && !sender.IsWanted(batch))
            {
                return;
            }

            // A leader orders only the batches of one producer id.
            if (_inFlight > 0 && !batch.IsIdempotent && _batches[_inFlight - 1] is { IsIdempotent: false } previous
                && !Follows(previous, batch.Stamp ?? new KafkaStamp(_producerId, 0, _sequence)))
            {
                return;
            }

            var isPipelined = _inFlight > 0
                || (batch.SequencesIn(_topicId) is { } sequences && QueueRules.MayHaveOvertaken(sequences, _last, batch.Quirks));
            var source = new BatchSource(connection.Id, sender.LeftFor(batch));
            batch.Sent = _pipeline.Send(Number(batch), isPipelined, batch.TxnId.Result, batch.Records.Bytes, source);
            _inFlight++;
        }
    }

    private KafkaStamp? Number(QueuedBatch batch)
    {
        if (batch is { IsIdempotent: false, Stamp: null })
        {
            batch.Stamp = new KafkaStamp(_producerId, 0, _sequence);
            _sequence = batch.Stamp.After(batch.Records.Count).FirstSequence;
        }

        return batch.Stamp;
    }

    private void Complete(QueuedBatch batch, KafkaError error)
    {
        if (batch.SequencesIn(_topicId) is { } sequences)
        {
            _last = new CompletedBatch(sequences, error);
        }
    }
}
