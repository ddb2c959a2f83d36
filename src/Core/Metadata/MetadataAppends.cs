using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Metadata;

/// <summary>Decides an append of encoded commands to the metadata log.</summary>
public static class MetadataAppends
{
    /// <summary>What an encoded command takes in an append.</summary>
    public static long SizeOf(MessageBody command) => MetadataBatches.SizeOf(command.Payload.GetValueOrDefault().Length);

    /// <summary>A retry, known by its producer's sequence, gets the first response, whatever the state has become since.</summary>
    /// <exception cref="ApiException">The append is too large, or <paramref name="state"/> rejects a command.</exception>
    public static Prepared<WriteAnswer> Prepare(
        ChannelMachine machine, MetadataState state, IReadOnlyList<MetadataCommand> commands, AppendRequest encoded, Moment now)
    {
        var (bytes, limit) = (encoded.Messages.Sum(SizeOf), MetadataBatches.WriteBytes);
        if (bytes > limit.Max && !MayExceedOneBlock(commands, encoded, bytes))
        {
            var detail = $"The write has {bytes} bytes, and the limit {limit.Name} is {limit.Max}.";
            throw new ApiException(new ApiError(ApiErrorCode.PayloadTooLarge, detail) { Limit = limit });
        }

        var prepared = machine.PrepareAppend(encoded, now);
        if (prepared.Error is null && prepared.Records.Count > 0 && MetadataRules.CheckAll(state, commands) is { } rejected)
        {
            throw rejected.ToException();
        }

        return prepared;
    }

    // A write may be as large as any channel's append.
    // Offsets are not counted, so that the commit of the largest group is one atomic append.
    private static bool MayExceedOneBlock(IReadOnlyList<MetadataCommand> commands, AppendRequest encoded, long bytes) =>
        bytes <= WalBatchCodec.MaxSizeBytes - WalBatchCodec.HeaderSizeBytes
        && commands.Count(command => command is not CommitOffset) <= ChannelLimits.Default.MaxMessages
        && encoded.Messages.All(m => m.Payload.GetValueOrDefault().Length <= ChannelLimits.Default.MaxPayloadBytes);
}
