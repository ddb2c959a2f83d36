using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Node.Metadata;

/// <summary>Metadata commands as one append. Encoding them before the log's lock is taken keeps other requests from waiting.</summary>
/// <param name="commands">At least one.</param>
/// <param name="producer">Makes a retry get the first response.</param>
internal sealed class EncodedCommands(IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer = null)
{
    public IReadOnlyList<MetadataCommand> Commands { get; } = commands;

    public AppendRequest Append { get; } = new([.. commands.Select(c => new MessageBody(MetadataCodec.Encode(c)))], producer);
}
