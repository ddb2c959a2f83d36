using System.Text.Json;
using Baton.Core.Api;

namespace Baton.Cli.Tests;

/// <summary>Which channels <c>attach --pchannels</c> pairs. A name that ends in * here is a topic's partition.</summary>
public sealed class AttachPairingTests
{
    [Fact]
    public async Task Partitions_pair_with_themselves_wherever_the_other_channels_sort()
    {
        await using var pair = await ScriptedPair.StartAsync();
        ScriptedPair.Show(pair.A, "a", null, "a-ch0", "accounts-0*", "accounts-1*", "audit-0*");
        ScriptedPair.Show(pair.B, "b", null, "b-ch0", "accounts-0*", "accounts-1*", "audit-0*");

        var run = await pair.Operator.RunAsync("attach", "b", "--cluster", "a", "--pchannels", "--yes");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        var sent = JsonSerializer.Deserialize<UpdateReplicateConfigurationRequest>(Assert.Single(pair.A.Orders).Body, BatonJson.Options)!;
        Assert.Equal(
            ["a-ch0>b-ch0", "accounts-0>accounts-0", "accounts-1>accounts-1", "audit-0>audit-0"],
            sent.Configuration!.Find("a")!.PChannels!.Zip(sent.Configuration.Find("b")!.PChannels!, (from, to) => $"{from}>{to}"),
            StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_missing_partition_is_named_with_its_topic_and_nobody_is_told_to_create_a_channel()
    {
        await using var pair = await ScriptedPair.StartAsync();
        ScriptedPair.Show(pair.A, "a", null, "a-ch0", "side-0*");
        ScriptedPair.Show(pair.B, "b", null, "b-ch0");

        var run = await pair.Operator.RunAsync("attach", "b", "--cluster", "a", "--pchannels", "--yes");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("side (1 partition)", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("baton create", run.Error, StringComparison.Ordinal);
        Assert.Empty(pair.A.Orders.Concat(pair.B.Orders));
    }
}
