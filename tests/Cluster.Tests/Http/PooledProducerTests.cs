using Baton.Cluster.Tests.Harness.Interception;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Log.Producers;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Http.HttpScenario;

namespace Baton.Cluster.Tests.Http;

/// <summary>The producer ids and sequences that a gateway gives to appends that have none.</summary>
public sealed class PooledProducerTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Successive_appends_share_a_producer_and_one_without_a_response_uses_up_its_sequence() =>
        RunAsync(nodes: 1, ["Gateway:HoldMs=300"], async s =>
        {
            var lost = Tap.Intercept(s.Leader, Appends, ResponseFaults.LoseRequestAsync);
            await s.FailAppendAsync(ApiErrorCode.Unavailable);
            lost.Remove();
            var appends = Tap.Watch(s.Leader, Appends);

            for (var i = 0; i < 4; i++)
            {
                await s.AppendAsync();
            }

            List<TappedRequest> all = [lost.Requests[^1], .. appends.Requests];
            Assert.Single(all.DistinctBy(r => r.ProducerId()));
            Assert.Equal(["1", "2", "3", "4", "5"], all.Select(r => r.Sequence()));
        });

    [Fact]
    public Task Concurrent_appends_have_different_producers_and_wait_beyond_the_limit() =>
        RunAsync(nodes: 1, ["Gateway:ProducersPerChannel=2"], async s =>
        {
            var arrival = new TaskCompletionSource();
            var tap = Tap.Intercept(s.Leader, Appends, ResponseFaults.DelayUntil(arrival.Task));

            Task[] appends = [s.AppendAsync(), s.AppendAsync(), s.AppendAsync()];
            await s.UntilHeldAsync(1);
            Assert.Equal((2, 2), (tap.Count, tap.Requests.DistinctBy(r => r.ProducerId()).Count()));
            arrival.SetResult();
            await Task.WhenAll(appends);

            Assert.Equal(2, tap.Requests.DistinctBy(r => r.ProducerId()).Count());
            Assert.Equal("m m m", await s.Client.TextsAsync("ch"));
        });

    [Fact]
    public Task A_deleted_channels_producers_are_dropped_and_its_successor_gets_new_ones() => RunAsync(nodes: 1, async s =>
    {
        var (appends, producers) = (Tap.Watch(s.Leader, Appends), s.Gateway.Services.GetRequiredService<ProducerPools>());
        await CreateAndAppendAsync();
        Assert.Equal(1, producers.Made);

        await s.Client.RunAsync(new DeleteTopic("t"));
        await s.Cluster.UntilAsync("the producer is dropped", () => producers.Made == 0);
        await CreateAndAppendAsync();

        Assert.NotEqual(appends.Requests[0].ProducerId(), appends.Requests[^1].ProducerId(), StringComparer.Ordinal);

        async Task CreateAndAppendAsync()
        {
            await s.Client.RunAsync(new CreateTopic("t", 1, 1));
            var channel = await s.Client.ChannelOfAsync("t");
            await s.Cluster.UntilAsync("the gateway has the channel", () => s.Routes.Find(channel) is not null);
            await s.AppendAsync(channel: "t-0");
        }
    });
}
