using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Log.Channels;
using Baton.Node.Metadata;
using Baton.Node.Recovery;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary>
/// Reads of the catalogue: the leader's state, asked for where this node is not the leader; this node's own copy with <c>local=true</c>; or
/// either, from the moment on that it has the LSN of <c>minLsn</c>, so that whoever has written reads its own write anywhere.
/// </summary>
internal sealed class MetadataReader(
    MetadataCopy copy,
    MetadataForwarder forwarder,
    MetadataLeader leader,
    MetadataFollower follower,
    ChannelTable channels,
    TopicPolicies policies,
    MirrorRole role,
    IOptions<NodeSettings> node,
    IOptions<MetadataSettings> settings)
{
    /// <summary>Answers a read.</summary>
    /// <param name="request">The request.</param>
    /// <param name="look">What is asked for, of a state.</param>
    /// <param name="aborted">Ends its waits.</param>
    /// <exception cref="ApiException">Unavailable: the copy does not have it in time, or no leader answers.</exception>
    public async Task<IResult> ReadAsync(
        HttpRequest request, Func<MetadataState, MetadataAnswer, MetadataAnswer> look, CancellationToken aborted)
    {
        var isLocal = request.Query["local"].ToString() switch
        {
            "" or "false" => false,
            "true" => true,
            _ => throw new ApiException(ApiErrorCode.InvalidArgument, "local must be true or false"),
        };
        var minLsn = MinLsnOf(request.Query);
        if (isLocal)
        {
            await HaveAsync(minLsn ?? 0, TimeSpan.FromMilliseconds(settings.Value.ForwardTimeoutMs), mustHave: true, aborted);
            return Here(channels.Metadata, look);
        }

        if (minLsn is { } lsn && channels.Find(MetadataChannel.Name) is null
            && await HaveAsync(lsn, TimeSpan.FromMilliseconds(settings.Value.ReadWaitMs), mustHave: false, aborted))
        {
            return Here(null, look);
        }

        return await forwarder.AnswerAsync(
            ForwardedRequest.Of(request, ReadOnlyMemory<byte>.Empty),
            async (coordinator, _) =>
            {
                await HaveAsync(minLsn ?? 0, TimeSpan.FromMilliseconds(settings.Value.ReadWaitMs), mustHave: true, aborted);
                return Here(coordinator.Log, look);
            },
            aborted);
    }

    /// <exception cref="ApiException">Unavailable: this node follows the metadata log, and has stopped applying it.</exception>
    public void ThrowIfStalled()
    {
        if (follower.Problem is { } problem && channels.Find(MetadataChannel.Name) is null)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable, $"the metadata of node {node.Value.Id} is stalled at LSN {copy.State.LastLsn}: {problem}")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    private static long? MinLsnOf(IQueryCollection query)
    {
        var text = query["minLsn"].ToString();
        if (text.Length == 0)
        {
            return null;
        }

        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var lsn))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "minLsn must be a whole number, 0 or above: the lastLsn of a response");
        }

        return lsn;
    }

    private async Task<bool> HaveAsync(long lsn, TimeSpan wait, bool mustHave, CancellationToken aborted)
    {
        var has = await copy.WaitAsync(s => s.LastLsn >= lsn, wait, aborted);
        if (!has && mustHave)
        {
            var why = follower.Problem is { } problem ? $": {problem}" : "";
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"the metadata of node {node.Value.Id} is at LSN {copy.State.LastLsn} and has not reached {lsn} yet{why}")
            {
                RetryAfterSeconds = 1,
            };
        }

        return has;
    }

    private IResult Here(MetadataLog? led, Func<MetadataState, MetadataAnswer, MetadataAnswer> look)
    {
        if (led is null)
        {
            ThrowIfStalled();
        }

        var state = copy.State;
        var age = led is null ? (long?)copy.Age?.TotalMilliseconds : 0;
        var term = led?.Log.Term ?? leader.Known?.Term ?? 0;
        var response = look(state, new MetadataAnswer(state.LastLsn, term, node.Value.Id, led is not null, age)
        {
            MirroredLsn = led is not null && role.IsSynchronous ? Math.Min(led.Mirror.Secondaries.KeptLsn, state.LastLsn) : null,
            SyncTopics = led is not null && role.Snapshot().SyncPatterns is { } chosen
                ? new(chosen, Math.Min(led.Mirror.Secondaries.KeptLsn, state.LastLsn))
                : null,
        });
        var hasTopics = response.Topic is not null || response.Topics is not null;
        var needsSettings = response.Topics is not null || response.GroupConfigs is not null;
        var broker = needsSettings ? settings.Value.ForBroker(node.Value.ProducerIdExpirationMs) : null;
        return Results.Json(response with { Defaults = hasTopics ? policies.Defaults : null, Broker = broker }, BatonJson.Options);
    }
}
