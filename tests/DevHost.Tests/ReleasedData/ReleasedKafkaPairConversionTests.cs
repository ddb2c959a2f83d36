using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>The pair of cdb49c6, which lists its partitions in <c>pchannels</c>, is converted on a copy of the data of its own.</summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedKafkaPairConversionTests(ReleasedKafkaPair pair) : IClassFixture<ReleasedKafkaPair>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-conversion-").FullName;

    [Fact]
    public async Task Attach_gives_the_secondary_every_record_at_the_offset_that_it_has_on_the_primary()
    {
        var someone = new Operator(_folder);
        await ConnectAsync(someone, pair.A);
        await ConnectAsync(someone, pair.B);
        var status = await someone.RunAsync("status", "--cluster", "a");
        Assert.Contains("`baton attach b --cluster a`", status.Output.ReplaceLineEndings(" "), StringComparison.Ordinal);

        var attach = await someone.RunAsync("attach", "b", "--cluster", "a", "--yes");

        Assert.True(attach.ExitCode == 0, attach.Output + attach.Error);
        await Mirroring.EqualAsync(pair.A, default);
        foreach (var partition in (TopicPartition[])[new("orders", 0), new("orders", 1), new("audit", 0)])
        {
            Assert.Equal(pair.Recorded(pair.A, partition), await KafkaPair.ReadAsync(pair.A, partition));
            Assert.Equal(pair.Recorded(pair.A, partition), await KafkaPair.ReadAsync(pair.B, partition));
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task ConnectAsync(Operator someone, LocalCluster cluster)
    {
        var secrets = Path.Combine(_folder, $"{cluster.ClusterId}.json");
        await File.WriteAllTextAsync(secrets, JsonSerializer.Serialize(cluster.Secrets, BatonJson.Options));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(secrets, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        var run = await someone.RunAsync("connect", secrets, "--url", $"{cluster.ControlPlane}");
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
    }
}
