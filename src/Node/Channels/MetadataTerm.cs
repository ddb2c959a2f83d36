using Baton.Core.Cluster;
using Baton.Edge.Jobs;

namespace Baton.Node.Channels;

/// <summary>The scope of the jobs that only the metadata leader runs.</summary>
internal static class MetadataTerm
{
    /// <summary>Active for one term as the metadata leader.</summary>
    public static JobScope Of(ChannelTable channels)
    {
        var opened = channels.Opened;
        return channels.Find(MetadataChannel.Name) is { } led ? new(IsActive: true, led.WaitEndAsync()) : new(IsActive: false, opened);
    }
}
