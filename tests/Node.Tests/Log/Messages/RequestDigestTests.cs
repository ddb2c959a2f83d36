using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Log;

namespace Baton.Node.Tests.Log.Messages;

public sealed class RequestDigestTests
{
    private static readonly Moment Now = new(DateTimeOffset.UnixEpoch.AddYears(57), default);

    [Fact]
    public void Every_part_of_a_message_and_its_boundaries_count()
    {
        AppendRequest[] appends =
        [
            Append(new MessageBody([1, 2])), Append(new([1]), new([2])), Append(new([2]), new([1])),
            Append(new MessageBody([1, 2], Key: "")), Append(new MessageBody([1, 2], Key: "k")), Append(new MessageBody([1, 2], "k")),
        ];

        Assert.Distinct(appends.Select(append => append.Producer!.Digest));
    }

    [Fact]
    public void A_snapshot_tells_a_retry_from_a_reused_sequence_without_the_log()
    {
        var machine = new ChannelMachine("a", "ch");
        var first = machine.PrepareAppend(Append(new([1]), new([2])), Now);
        first.Records.ToList().ForEach(record => machine.Apply(machine.LastLsn + 1, record));

        var restored = ChannelMachine.TryRestore("a", "ch", machine.EncodeSnapshot(), out _, digests: machine.EncodeDigests())!;

        Assert.Equal(first.Answer, restored.PrepareAppend(Append(new([1]), new([2])), Now).Answer);
        Assert.Equal(ApiErrorCode.Conflict, restored.PrepareAppend(Append(new([1]), new([3])), Now).Error?.Code);
    }

    private static AppendRequest Append(params MessageBody[] messages) => new AppendRequest(messages, new("shop", 1)).WithDigest();
}
