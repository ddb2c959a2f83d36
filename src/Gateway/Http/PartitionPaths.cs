using System.Collections.Concurrent;
using System.Net;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Metadata;

namespace Baton.Gateway.Http;

/// <summary>
/// Routes an HTTP client's request for <c>T-p</c> to the channel that partition p of topic T has now. That is usually the channel of the
/// same name, so the metadata is read only after a 404. The result is cached, and the leader checks it by the topic's id.
/// </summary>
internal sealed class PartitionPaths(Forwarder forwarder, Catalogue catalogue, RouteTable routes)
{
    private const string Prefix = "/channels/";
    private const int MaxLookups = 2;

    private readonly ConcurrentDictionary<string, Partition> _resolved = new(StringComparer.Ordinal);

    /// <inheritdoc cref="Forwarder.AnswerAsync"/>
    public async Task<NodeAnswer> AnswerAsync(ForwardedRequest request, TimeSpan most, CancellationToken aborted)
    {
        if (request.Channel is not { } name || !PartitionChannels.TryParse(name, out var topic, out var index))
        {
            return await forwarder.AnswerAsync(request, most, aborted);
        }

        var known = _resolved.GetValueOrDefault(name);
        for (var lookups = 0; ; lookups++)
        {
            NodeAnswer? response = null;
            try
            {
                response = await forwarder.AnswerAsync(To(known, request), most, aborted);
                if (response.Status != HttpStatusCode.NotFound || !await HasMovedAsync(lookups, response.Problem()))
                {
                    (var final, response) = (response, null);
                    return final;
                }
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.NotFound)
            {
                if (!await HasMovedAsync(lookups, problem: null))
                {
                    throw;
                }
            }
            finally
            {
                response?.Dispose();
            }
        }

        async Task<bool> HasMovedAsync(int lookups, Problem? problem)
        {
            // A channel of that name may be one without a topic, which keeps its name. Only a node knows.
            if (lookups == MaxLookups || (known is null && problem?.Channel is null && routes.Find(name) is not null))
            {
                return false;
            }

            var before = known;
            known = await LookUpAsync(name, topic, index, aborted);
            return known != before;
        }
    }

    private static ForwardedRequest To(Partition? partition, ForwardedRequest request) => partition is null
        ? request with { TopicIds = [0] }
        : request with
        {
            Channel = partition.Channel,
            Path = string.Concat(Prefix, partition.Channel, request.Path.AsSpan(request.Path.IndexOf('/', Prefix.Length))),
            TopicIds = [partition.TopicId],
        };

    private async Task<Partition?> LookUpAsync(string name, string topic, int index, CancellationToken ct)
    {
        var view = (await catalogue.ReadAsync(MetadataRoutes.ReadTopic.At(topic), QueryString.Empty, ct))?.Topic;
        if (view is null || index >= view.Partitions.Count)
        {
            _resolved.TryRemove(name, out _);
            return null;
        }

        // Nothing else drops the entries of deleted topics that nobody asks for.
        if (_resolved.Count > 2 * routes.Channels)
        {
            _resolved.Clear();
        }

        return _resolved[name] = new Partition(view.Partitions[index].Channel, view.TopicId);
    }

    private sealed record Partition(string Channel, long TopicId);
}
