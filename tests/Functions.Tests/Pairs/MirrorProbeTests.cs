using Baton.Core.Monitoring.Drill;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Pairs;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Pairs;

/// <summary>The control plane of b, in a pair with a.</summary>
public sealed class MirrorProbeTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_channel_that_the_configuration_lacks_would_stop_the_failback_in_either_role(bool isPrimary)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        var pair = isPrimary ? Clusters.BToA : Clusters.AToB;
        await plane.PutInForceAsync(pair with { Topics = TopicFilter.All, MaxLagMs = 0, Witness = new("https://third.example/w/pair") });
        Assert.Null((await ProbeAsync(plane, "a")).Read<PairProbeView>().FailbackProblem);

        await plane.AddChannelAsync("extra");

        Assert.Contains("extra", (await ProbeAsync(plane, "a")).Read<PairProbeView>().FailbackProblem, StringComparison.Ordinal);
    }

    private static Task<Answer> ProbeAsync(ControlPlane plane, string peer) =>
        plane.CallAsync<MirrorProbe>((f, r) => f.RunAsync(r, default), body: null, query: $"?peer={peer}");
}
