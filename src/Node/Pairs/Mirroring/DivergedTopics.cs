using System.Collections.Concurrent;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Log;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Has the metadata leader retire a topic of which a partition has diverged. <see cref="MetadataMirror"/> then copies it anew.
/// <para>
/// That is needed if a topic grew only on a former primary, or a second promotion came before the failback had ended. The new copy has
/// channel names of the next generation.
/// </para>
/// </summary>
internal sealed class DivergedTopics(MetadataForwarder forwarder, ILogger<DivergedTopics> log)
{
    private static readonly Author Mirroring = new("mirroring", "the topic has diverged from the primary's");

    private readonly ConcurrentDictionary<long, bool> _inFlight = new();

    /// <summary>Asks once for all partitions that diverge together. Where it fails, the partition's next fetch leads here again.</summary>
    public async Task RetireAsync(TopicState topic, ChannelLog compared, long version, CancellationToken ct)
    {
        if (!_inFlight.TryAdd(topic.TopicId, true))
        {
            return;
        }

        try
        {
            // The old log of a replaced leader may be too far behind to continue, while its successor's is not.
            compared.ThrowIfEnded();
            await compared.SettledAsync(compared.ConfirmTermAsync(CancellationToken.None));
            log.LogWarning("Topic {Topic} has diverged from the primary's; retiring it and copying it again", topic.Name);
            await forwarder.SubmitAsync([new RetireTopic(topic.Name, topic.TopicId, version)], Mirroring, ct);
        }
        catch (ApiException e)
        {
            log.LogInformation("Topic {Topic} was not retired by this request: {Reason}", topic.Name, e.Message);
        }
        finally
        {
            _inFlight.TryRemove(topic.TopicId, out _);
        }
    }
}
