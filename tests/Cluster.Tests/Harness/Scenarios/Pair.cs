using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Pairs.Status;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>Two regions and their roles, which an operator changes with <c>baton</c>. At first <c>a</c> is the primary.</summary>
internal sealed class Pair(TestCluster cluster)
{
    /// <summary>The smallest pair.</summary>
    public static ClusterPlan Plan { get; } = new() { Regions = 2, Nodes = 1, Gateways = 1 };

    /// <summary>Enough for a forced promotion.</summary>
    public static TimeSpan PromotionTime { get; } = TimeSpan.FromSeconds(10);

    public TestCluster Cluster => cluster;

    public RegionClient Primary { get; private set; } = cluster.A.Client;

    public RegionClient Secondary { get; private set; } = cluster.B.Client;

    /// <summary>Runs a test on a pair that mirrors all topics.</summary>
    public static Task RunAsync(ClusterPlan plan, Func<Pair, Task> test) => TestCluster.RunAsync(plan, async cluster =>
    {
        await cluster.Pair.AttachAsync();
        await test(cluster.Pair);
    });

    /// <summary>Notes that the roles are the other way round, without a command.</summary>
    public void SwapRoles()
    {
        var primary = Primary;
        Primary = Secondary;
        Secondary = primary;
    }

    /// <summary>Attaches the secondary, or changes the options with which it is attached.</summary>
    public async Task AttachAsync(string options = "")
    {
        await cluster.Operator.InsistAsync($"attach {Secondary} --yes -c {Primary} {options}".TrimEnd());
        await UntilConnectedAsync();
    }

    /// <summary>Attaches the secondary, and waits until <c>baton verify</c> finds that it has everything.</summary>
    public async Task AttachAndVerifyAsync(string options = "")
    {
        await AttachAsync(options);
        await cluster.Operator.InsistAsync($"verify {Primary} {Secondary}");
    }

    public async Task SwitchOverAsync()
    {
        await cluster.ExpectAsync($"switchover {Secondary} --yes -c {Primary}");
        (Primary, Secondary) = (Secondary, Primary);
        await UntilConnectedAsync();
    }

    /// <summary>Leaves the secondary a topic of its own, which the patterns must not match. It is the primary meanwhile.</summary>
    public async Task CreateAtSecondaryAsync(string topic, params string[] texts)
    {
        await UntilEqualAsync();
        await SwitchOverAsync();
        await cluster.ExpectAsync($"topics create {topic} -c {Primary}");
        foreach (var text in texts)
        {
            await Primary.AppendAsync($"{topic}-0", text);
        }

        await SwitchOverAsync();
        await UntilEqualAsync();
    }

    /// <summary>Promotes the secondary by force. <see cref="Secondary"/> is then the former primary.</summary>
    public async Task PromoteAsync()
    {
        await cluster.Operator.InsistAsync($"promote --force --primary-timeout 1 --yes -c {Secondary}");
        (Primary, Secondary) = (Secondary, Primary);
    }

    /// <summary>Cuts the primary off at once, promotes the secondary, and waits until the former primary has heard of that.</summary>
    public async Task SupersedeAsync()
    {
        var former = Primary;
        cluster.CutOff(former.Region, PromotionTime);
        await PromoteAsync();
        await cluster.UntilAsync($"{former} is superseded", () => former.Region.Nodes[0].IsStarted && former.Region.Role.IsSuperseded);
    }

    /// <summary>Starts the killed former primary, and attaches it as the secondary.</summary>
    public async Task ReattachAsync()
    {
        await Secondary.Region.StartAsync();
        await AttachAsync();
    }

    /// <summary>Sets RPO 0 and the witness, and waits until the pair is protected.</summary>
    public async Task SetWitnessAsync(TimeSpan delay)
    {
        await cluster.ExpectAsync($"rpo 0 --yes -c {Primary}", 0, "RPO 0");
        await cluster.ExpectAsync(
            $"witness set {cluster.WitnessUrl} --delay {delay.TotalSeconds}s --yes -c {Primary}", 0, "The pair is protected.");
    }

    public Task UntilConnectedAsync() =>
        UntilAsync("takes writes and is mirrored", status => status is { TakesWrites: true, Links: [{ IsConnected: true }] });

    public Task UntilEqualAsync() => UntilAsync("has mirrored everything", status => status.Links is [{ IsEqual: true }]);

    /// <summary>Waits until the secondary has everything, compares all topics, and returns their description.</summary>
    public async Task<List<string>> AssertEqualAsync()
    {
        await UntilEqualAsync();
        var described = await Primary.DescribeAsync();
        Assert.Equal(described, await Secondary.DescribeAsync());
        return described;
    }

    private Task UntilAsync(string what, Func<MirrorStatus, bool> holds) =>
        cluster.EventuallyAsync($"{Primary} {what}", async () => holds(await Primary.MirrorAsync()));
}
