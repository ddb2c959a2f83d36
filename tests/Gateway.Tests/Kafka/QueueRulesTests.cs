using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Produce;
using Baton.Kafka;
using static Baton.Kafka.KafkaError;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>The batch before the one in question has the sequences 10 and 11 of producer 7, in epoch 0 and topic 1.</summary>
public sealed class QueueRulesTests
{
    private static readonly SequenceRange Before = new(ProducerId: 7, Epoch: 0, First: 10, Count: 2, TopicId: 1);

    [Theory]
    [InlineData(null, 0, false, false)]
    [InlineData(null, 12, false, true)]
    [InlineData(None, 12, false, false)]
    [InlineData(None, 14, false, true)]
    [InlineData(None, 10, false, true)]
    [InlineData(RequestTimedOut, 12, true, true)]
    [InlineData(InvalidRecord, 12, true, true)]
    [InlineData(RequestTimedOut, 10, false, false)]
    [InlineData(RequestTimedOut, 8, false, false)]
    [InlineData(RequestTimedOut, int.MaxValue, false, false)]
    public void A_batch_may_have_overtaken_one_that_failed_and_for_some_clients_any_that_the_connection_has_not_seen(
        KafkaError? before, int sequence, bool ofAnyClient, bool ofClientThatOvertakes) =>
        Assert.Equal((ofAnyClient, ofClientThatOvertakes), MayHaveOvertaken(before, Before with { First = sequence }));

    [Theory]
    [InlineData(8, 0, 1, None, false, true)]
    [InlineData(7, 1, 1, RequestTimedOut, false, true)]
    [InlineData(7, 0, 2, None, false, true)]
    [InlineData(7, 0, 2, RequestTimedOut, true, true)]
    public void The_last_batch_says_nothing_about_another_producer_epoch_or_topic(
        long producerId, short epoch, long topicId, KafkaError before, bool ofAnyClient, bool ofClientThatOvertakes) =>
        Assert.Equal((ofAnyClient, ofClientThatOvertakes), MayHaveOvertaken(before, new(producerId, epoch, 12, 1, topicId)));

    [Theory]
    [InlineData(RequestTimedOut, false, RequestTimedOut)]
    [InlineData(NotLeaderOrFollower, false, NotLeaderOrFollower)]
    [InlineData(UnknownTopicOrPartition, true, UnknownTopicOrPartition)]
    [InlineData(CorruptMessage, true, RequestTimedOut)]
    [InlineData(CorruptMessage, false, null)]
    [InlineData(InvalidRecord, true, null)]
    [InlineData(MessageTooLarge, false, null)]
    [InlineData(OutOfOrderSequenceNumber, true, null)]
    public void The_batches_behind_a_failed_one_fail_only_if_its_client_retries_it(KafkaError error, bool isIdempotent, KafkaError? behind)
    {
        SequenceRange? batch = isIdempotent ? Before with { First = 12 } : null;

        Assert.Equal(new BatchFailure(error, behind), QueueRules.OnFailure(error, batch, new(Before, None), Quirks.Overtakes));
    }

    [Theory]
    [InlineData(null, 12, OutOfOrderSequenceNumber, RequestTimedOut)]
    [InlineData(None, 14, OutOfOrderSequenceNumber, RequestTimedOut)]
    [InlineData(NotLeaderOrFollower, 12, RequestTimedOut, RequestTimedOut)]
    [InlineData(RequestTimedOut, 12, OutOfOrderSequenceNumber, RequestTimedOut)]
    [InlineData(InvalidRecord, 12, OutOfOrderSequenceNumber, OutOfOrderSequenceNumber)]
    [InlineData(RequestTimedOut, 10, OutOfOrderSequenceNumber, OutOfOrderSequenceNumber)]
    public void A_sequence_error_is_retriable_once_for_a_batch_that_was_rejected_as_overtaking_and_may_be_its_clients_oldest(
        KafkaError? before, int sequence, KafkaError ofAnyClient, KafkaError ofClientThatOvertakes)
    {
        KafkaError errorFor(Quirks quirks) =>
            QueueRules.OnFailure(OutOfOrderSequenceNumber, Before with { First = sequence }, Completed(before), quirks).Error;

        Assert.Equal((ofAnyClient, ofClientThatOvertakes), (errorFor(Quirks.None), errorFor(Quirks.Overtakes)));
    }

    [Theory]
    [InlineData(ApiErrorCode.NotFound, null, nameof(NextStep.AwaitTopic))]
    [InlineData(ApiErrorCode.Unavailable, null, nameof(NextStep.Retry))]
    [InlineData(ApiErrorCode.Overloaded, 3, nameof(NextStep.AwaitRoom))]
    [InlineData(ApiErrorCode.InvalidArgument, 3, nameof(NextStep.Fail))]
    [InlineData(ApiErrorCode.OutOfOrderSequence, 3, nameof(NextStep.Renumber))]
    [InlineData(ApiErrorCode.OutOfOrderSequence, 0, nameof(NextStep.Fail))]
    [InlineData(ApiErrorCode.OutOfOrderSequence, null, nameof(NextStep.Fail))]
    [InlineData(ApiErrorCode.DuplicateSequence, 3, nameof(NextStep.Acknowledge))]
    [InlineData(ApiErrorCode.DuplicateSequence, null, nameof(NextStep.Fail))]
    public void Only_a_sequence_of_the_gateways_own_is_renumbered_or_taken_for_written(ApiErrorCode error, int? ownSequence, string step)
    {
        var stamp = ownSequence is { } sequence ? new KafkaStamp(KafkaStamp.FirstGatewayId, 0, sequence) : null;

        Assert.Equal(step, $"{QueueRules.After(new ApiException(error, "rejected"), stamp)}");
    }

    [Theory]
    [InlineData(false, false, false, false, false)]
    [InlineData(true, false, true, true, true)]
    [InlineData(true, true, false, true, true)]
    [InlineData(true, true, true, true, false)]
    public void A_batch_fails_early_unless_nobody_would_retry_it_or_its_client_would_reuse_a_written_sequence(
        bool wantsResponse, bool isIdempotent, bool mayBeWritten, bool ofAnyClient, bool ofClientThatReuses)
    {
        bool failsEarly(Quirks quirks) => QueueRules.MayFailEarly(wantsResponse, isIdempotent, mayBeWritten, quirks);

        Assert.Equal((ofAnyClient, ofClientThatReuses), (failsEarly(Quirks.None), failsEarly(Quirks.ReusesSequences)));
    }

    [Theory]
    [InlineData(true, false, 10)]
    [InlineData(false, false, 256)]
    [InlineData(true, true, 1)]
    [InlineData(false, true, 1)]
    public void No_more_batches_are_in_flight_than_a_leader_remembers(bool isIdempotent, bool hasFailedAttempt, int window) =>
        Assert.Equal(window, QueueRules.Window(isIdempotent, hasFailedAttempt));

    private static CompletedBatch? Completed(KafkaError? error) => error is { } told ? new(Before, told) : null;

    private static (bool, bool) MayHaveOvertaken(KafkaError? before, SequenceRange batch) => (
        QueueRules.MayHaveOvertaken(batch, Completed(before), Quirks.None),
        QueueRules.MayHaveOvertaken(batch, Completed(before), Quirks.Overtakes));
}
