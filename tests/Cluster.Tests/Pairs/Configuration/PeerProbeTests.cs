using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Monitoring.Drill;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Pairs.Configuration;

/// <summary><c>POST /api/mirror/probe</c>.</summary>
public sealed class PeerProbeTests
{
    [Fact]
    public Task Each_node_tries_the_configured_token_and_one_that_fails_or_is_gone_is_named() =>
        TwoChannels.SecondaryAsync(Pair.Plan with { Nodes = 3 }, async a =>
        {
            // The configuration's token is not b's secret. The third node stays live, since the reports of its death are lost.
            Tap.Reject(a.Nodes[1], "POST /mirror/probe", StatusCodes.Status500InternalServerError);
            _ = new UrgentQueue(a);
            a.Nodes[2].KillForNow();

            var nodes = (await ProbeAsync("b")).Value.Nodes;

            Assert.True(nodes is [{ IsTokenRejected: true }, { Failure: not null }, { Failure: not null }]);
            Assert.Equal(409, (await ProbeAsync("c")).Status);

            Task<Response<PairProbeView>> ProbeAsync(string peer) =>
                a.Client.ControlAsync<PairProbeView>(HttpMethod.Post, $"api/mirror/probe?peer={peer}");
        });
}
