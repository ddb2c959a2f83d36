using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;
using Baton.Functions.Runtime;

namespace Baton.Functions.Metadata;

/// <summary>
/// <c>PUT /api/channels/{name}</c>: creates a channel with its first leader. Returns 200 if it exists, and 409 if a topic's partition has
/// the name. While clusters replicate, the channel accepts no writes until a configuration lists it: create it on every cluster first, then
/// send the new configuration to the primary.
/// </summary>
internal sealed class ChannelCreate(
    ClusterStateStore states,
    OpenHints hints,
    SweepSchedule sweeps,
    CommandLog commands,
    PlacementOptions placement,
    FailoverOptions failover,
    TimeProvider time)
{
    private const int MaxBodyBytes = 16 * 1024;

    [Function("ChannelCreate")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = TopologyRoutes.CreateChannelPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var name = request.RouteId("name");
        var body = await RequestBody.ReadAsync<CreateChannelRequest>(request, MaxBodyBytes, cancellationToken);
        var created = false;
        var state = await states.UpdateAsync(
            s =>
            {
                var result = PartitionInitializer.Initialize(
                    s, [new WantedChannel(name, body.ReplicationFactor)], placement.LeaderPolicy, failover.SuspicionsAt(time.GetUtcNow()));
                created = result.Created.Count > 0;
                return result.Error is { } error ? throw error.ToException() : result.State;
            },
            cancellationToken);

        if (created)
        {
            await hints.SendAndWaitAsync(state, name, cancellationToken);
            if (state.Channels[name].Replicas.Count > 0)
            {
                await sweeps.RequestAsync(SweepSchedule.Soon, cancellationToken);
            }

            await commands.NoteAsync($"Channel {name} was created.");
        }

        return Results.Json(
            Topologies.ChannelOf(state, name),
            BatonJson.Options,
            statusCode: created ? StatusCodes.Status201Created : StatusCodes.Status200OK);
    }
}
