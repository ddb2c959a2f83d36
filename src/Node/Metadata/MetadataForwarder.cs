using Baton.Core.Cluster;
using Baton.Node.Channels;

namespace Baton.Node.Metadata;

/// <summary>Brings requests for the metadata to its leader. No client ever gets <c>NotLeader</c> for them.</summary>
internal sealed class MetadataForwarder(ForwardingLoop loop, MetadataLeader leader, MetadataMetrics metrics)
{
    private readonly ForwardTarget _target = new(MetadataChannel.Name, () => leader.Known, () => leader.Changed)
    {
        Missed = leader.Missed,
        Title = "metadata leader",
        Sending = metrics.Forwarded,
    };

    /// <summary>See <see cref="ForwardingLoop.AnswerAsync"/>.</summary>
    public Task<IResult> AnswerAsync(
        ForwardedRequest request, Func<LedChannel, string?, Task<IResult>> hereAsync, CancellationToken aborted) =>
        loop.AnswerAsync(_target, request, hereAsync, loop.NewLimit(), aborted);
}
