using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.Node.Metadata;

/// <summary>Metadata commands as appends. Encoding them before the log's lock is taken keeps other requests from waiting for it.</summary>
internal sealed class EncodedCommands
{
    /// <param name="commands">At least one.</param>
    /// <param name="producer">Makes a retry get the first response.</param>
    /// <param name="isRepeatable">
    /// They may take several appends if one block does not hold them. Only the last has the producer's sequence, so after a crash between
    /// two the retry writes all again.
    /// </param>
    public EncodedCommands(IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer = null, bool isRepeatable = false)
    {
        MessageBody[] messages = [.. commands.Select(c => new MessageBody(MetadataCodec.Encode(c)))];
        Commands = commands;
        if (isRepeatable)
        {
            var parts = MetadataBatches.Split(messages, MetadataAppends.SizeOf, MetadataBatches.WriteBytes.Max).ToList();
            Leading = [.. parts.SkipLast(1).Select(part => new AppendRequest(part))];
            Last = new AppendRequest(parts[^1], producer);
        }
        else
        {
            Leading = [];
            Last = new AppendRequest(messages, producer);
        }
    }

    public IReadOnlyList<MetadataCommand> Commands { get; }

    /// <summary>The appends before the last.</summary>
    public IReadOnlyList<AppendRequest> Leading { get; }

    public AppendRequest Last { get; }
}
