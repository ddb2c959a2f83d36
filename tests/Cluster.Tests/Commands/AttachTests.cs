using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cluster.Tests.Commands;

/// <summary>The configurations that <c>attach</c>, <c>detach</c> and <c>rpo</c> bring about.</summary>
public sealed class AttachTests
{
    private const string Update = "PUT /api/replicate-configuration";

    private static readonly TimeSpan ForGood = TimeSpan.FromHours(1);

    private TestCluster _cluster = null!;

    [Theory, Tier(Tier.Nightly)]
    [InlineData("attach b", "all")]
    [InlineData("attach b --include orders.* --include pay? --exclude *-changelog", "orders.*, pay? except *-changelog")]
    [InlineData("attach b --exclude tmp*", "all except tmp*")]
    public Task Attach_gives_both_the_patterns_creates_the_missing_channels_and_lists_no_partition(string command, string topics) =>
        RunAsync(async () =>
        {
            await _cluster.Operator.InsistAsync("create a-ch1 -c a");
            await _cluster.Operator.InsistAsync("topics create orders --partitions 1 -c a");

            await SucceedAsync(command);

            foreach (var region in _cluster.Regions)
            {
                var configuration = await ConfigurationAsync(region);
                Assert.Equal((topics, "a-ch0 a-ch1 b-ch0 b-ch1"), ($"{configuration.Topics}", Listed(configuration)));
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Attach_warns_that_retention_may_erase_the_lost_messages_of_a_former_primary() => RunAsync(async () =>
    {
        const string Warning = "Salvage them first";
        Assert.DoesNotContain(Warning, await _cluster.ExpectAsync("attach b -c a", 1, "Type b to go on"), StringComparison.Ordinal);
        await _cluster.Pair.AttachAsync();
        await _cluster.Pair.SupersedeAsync();

        Assert.Contains(Warning, await _cluster.ExpectAsync("attach a -c b", 1, "Type a to go on"), StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Attach_changes_nothing_where_its_options_are_wrong() => RunAsync(async () =>
    {
        await AssertRefusedAsync("attach b --include orders/1", "orders/1");

        _cluster.Operator.SaveSecrets(_cluster.A, secrets => secrets with { ReplicationSecret = null });
        await AssertRefusedAsync("attach b --rotate-tokens", "replicationSecret of a");
    });

    [Fact, Tier(Tier.Gate)]
    public Task Attach_with_swapped_names_changes_nothing_before_the_old_primary_knows_of_the_promotion() => RunAsync(async () =>
    {
        await SucceedAsync("attach b");
        CutBetweenRegions();
        _cluster.CutOff(_cluster.A, Pair.PromotionTime);
        await _cluster.Pair.PromoteAsync();
        await _cluster.Operator.InsistAsync("topics -c a");

        await AssertRefusedAsync("attach b", "baton attach a --cluster b");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("detach b")]
    [InlineData("detach b --read-only")]
    public Task A_detached_secondary_is_read_only_and_making_it_writable_warns_of_clients(string command) =>
        RunAsync(async () =>
        {
            await SucceedAsync("attach b");

            var output = await SucceedAsync(command);

            Assert.Equal("a-ch0", Listed(await ConfigurationAsync(_cluster.A)));
            Assert.Equal("a", (await ViewAsync(_cluster.B)).ReadOnlyCopyOf);
            Assert.DoesNotContain("bootstrap.servers", output, StringComparison.Ordinal);
            await _cluster.ExpectAsync("detach --yes -c b", 0, "bootstrap.servers");
            Assert.Null((await ViewAsync(_cluster.B)).ReadOnlyCopyOf);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_is_detached_already_can_still_be_declared_gone() => RunAsync(async () =>
    {
        await SucceedAsync("attach b");
        _cluster.B.Lose(ForGood, isSilent: false);
        await SucceedAsync("detach b");
        Assert.Contains(await TasksAsync(), task => task.State != CdcTaskState.Ended);

        await SucceedAsync("detach b --gone");

        Assert.DoesNotContain(await TasksAsync(), task => task.State != CdcTaskState.Ended);
        await _cluster.ExpectAsync("detach unknown --gone --yes -c a", 1, "unknown");

        async Task<IReadOnlyList<CdcTaskView>> TasksAsync() => (await _cluster.A.Client.GetAsync<CdcTasksView>("api/cdc-tasks")).Tasks;
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Rpo_changes_only_the_bound() => RunAsync(async () =>
    {
        await SucceedAsync("attach b");
        foreach (var (typed, bound) in ((string, long?)[])[("0", 0), ("5000", 5_000), ("0", 0), ("off", null)])
        {
            var output = await SucceedAsync($"rpo {typed}");

            var configuration = await ConfigurationAsync(_cluster.A);
            Assert.Equal((bound, TopicFilter.All, "a-ch0 b-ch0"), (configuration.MaxLagMs, configuration.Topics, Listed(configuration)));
            Assert.DoesNotContain("--rpo-was-off", output, StringComparison.Ordinal);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Rpo_off_asks_nothing_needs_no_secondary_and_warns_that_the_secondary_has_missed_it() => RunAsync(async () =>
    {
        await SucceedAsync("attach b");
        await SucceedAsync("rpo 0");
        CutBetweenRegions();
        Tap[] atB = [Tap.Watch(_cluster.B.ControlPlane, "GET *"), Tap.Watch(_cluster.B.ControlPlane, Update)];

        var run = await _cluster.Operator.RunAsync("rpo off -c a");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Contains("--rpo-was-off", run.Output, StringComparison.Ordinal);
        Assert.StartsWith("a: no lag limit", run.Output.Split('\n')[^1], StringComparison.Ordinal);
        Every.Item(atB, tap => Assert.Empty(tap.Requests));
    });

    private static string Listed(ReplicateConfiguration configuration) =>
        string.Join(' ', configuration.Clusters!.SelectMany(cluster => cluster!.PChannels!));

    private void CutBetweenRegions() => _cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b") or ("b", "a"), ForGood);

    private async Task<ReplicateConfigurationView> ViewAsync(Region region) =>
        (await _cluster.Operator.GetAsync(region, PairRoutes.ReadReplicateConfiguration))!;

    private async Task<ReplicateConfiguration> ConfigurationAsync(Region region) => (await ViewAsync(region)).Configuration!;

    private async Task<string> SucceedAsync(string command)
    {
        var run = await _cluster.Operator.RunAsync($"{command} -c a --yes");
        Assert.True(run is { ExitCode: 0, Error: "" }, run.Output);
        return run.Output;
    }

    private async Task<string> AssertRefusedAsync(string command, string named)
    {
        var changes = _cluster.Regions.Select(region => Tap.Watch(region.ControlPlane, "PUT *")).ToList();

        var run = await _cluster.Operator.RunAsync($"{command} -c a --yes");

        Assert.True(run.ExitCode == 1, run.Output);
        Assert.Contains(named, run.Error, StringComparison.Ordinal);
        Every.Item(changes, tap => Assert.Empty(tap.Requests));
        return run.Error;
    }

    private Task RunAsync(Func<Task> test) => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        _cluster = cluster;
        await cluster.Operator.InsistAsync("create a-ch0 -c a");
        await test();
    });
}
