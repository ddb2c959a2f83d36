using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Json;
using Baton.ReleasedData;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>
/// Today's programs on the storage and the replicas that a release left, years later. Queues and task hubs are empty, so the sweep must
/// restart each operation. A partition is named as in the manifest's facts, such as <c>orders-0</c>.
/// </summary>
internal sealed class ReleasedClusters(TestCluster cluster, Manifest manifest)
{
    /// <summary>The values that tests write begin so.</summary>
    public const string New = "new";

    public TestCluster Cluster => cluster;

    public Pair Pair => cluster.Pair;

    public RegionClient A => cluster.A.Client;

    public RegionClient B => cluster.B.Client;

    public Manifest Manifest => manifest;

    public T Fact<T>(string name) => manifest.Facts[name].Deserialize<T>(BatonJson.Options)!;

    /// <summary>What a consumer of a cluster read when the data was written.</summary>
    public List<KafkaRecord> Recorded(RegionClient region, string partition) =>
        Fact<List<KafkaRecord>>($"records of {partition} on {region}");

    /// <summary>A consumer reads what one of <paramref name="recordedAt"/> read, apart from new values.</summary>
    public async Task AssertRecordsAsync(RegionClient region, RegionClient recordedAt, params IEnumerable<string> partitions)
    {
        foreach (var partition in partitions)
        {
            Assert.Equal(Recorded(recordedAt, partition), await region.ConsumeOldAsync(partition));
        }
    }

    /// <summary>Repeats the recorded requests of these promises. Each response must say all that it said then.</summary>
    public async Task AssertResponsesAsync(params string[] promises)
    {
        foreach (var promise in promises)
        {
            var exchanges = manifest.Exchanges.Where(e => e.Promise == promise).ToList();
            Assert.NotEmpty(exchanges);
            foreach (var exchange in exchanges)
            {
                await AssertResponseAsync(exchange);
            }
        }
    }

    /// <summary>Waits until an operation of a has ended.</summary>
    public async Task<Operation> EndedAsync(string id)
    {
        Operation? operation = null;
        await cluster.EventuallyAsync(
            $"{id} has ended",
            async () => (operation = await A.GetAsync<Operation>($"api/operations/{id}")).Status != OperationStatus.Running);
        return operation!;
    }

    /// <summary>Waits until the restore that was running at the kill has succeeded.</summary>
    public async Task UntilRestoredAsync()
    {
        var restore = await EndedAsync(Fact<string>("running restore"));
        Assert.True(restore.Status == OperationStatus.Succeeded, restore.Error?.Detail);
    }

    /// <summary>Kills the primary once the secondary has everything, and promotes that.</summary>
    public async Task LosePrimaryAsync()
    {
        await Pair.UntilEqualAsync();
        Pair.Primary.Region.KillForNow();
        await Pair.PromoteAsync();
    }

    /// <summary>Waits until both clusters report that the secondary would promote itself.</summary>
    public async Task UntilProtectedAsync()
    {
        foreach (var region in new[] { A, B })
        {
            await cluster.EventuallyAsync(
                $"{region} reports that the witness lists {Pair.Secondary}",
                async () => (await region.MirrorAsync()).Witness is
                { IsProtected: true, Phase: null or WitnessPhase.Protected, Record.InSync: [var listed] }
                    && listed == Pair.Secondary.Id);
        }
    }

    /// <summary>Kills the primary once the pair is protected, and waits until the secondary has promoted itself without loss.</summary>
    public async Task LoseProtectedPrimaryAsync()
    {
        await UntilProtectedAsync();
        Pair.Primary.Region.KillForNow();
        Pair.SwapRoles();
        await cluster.EventuallyAsync(
            $"{Pair.Primary} accepts writes alone",
            async () => await Pair.Primary.MirrorAsync() is { TakesWrites: true, Witness.Phase: WitnessPhase.Alone });
        Assert.Equal(PromotionMode.Lossless, (await Pair.Primary.MirrorAsync()).Cut?.Mode);
    }

    private static async Task<Response<JsonNode>> SendAsync(RegionClient region, Exchange exchange)
    {
        if (exchange.At == "controlPlane")
        {
            return await region.ControlAsync<JsonNode>(new HttpMethod(exchange.Method), exchange.Path, exchange.Body);
        }

        var host = exchange.At == "gateway" ? region.Region.Address : (await region.LeaderAsync(exchange.At)).Host;
        return await region.ExchangeAsync<JsonNode>(new HttpMethod(exchange.Method), host, exchange.Path, exchange.Body, headers =>
        {
            headers.Authorization = new("Bearer", Region.ClientSecret);
            if (exchange.Stamp is not null)
            {
                headers.Add(BatonHeaders.Producer, exchange.Stamp);
            }
        });
    }

    private async Task AssertResponseAsync(Exchange exchange)
    {
        var request = $"{exchange.Method} {exchange.Path} {exchange.Stamp} at {exchange.At} of {exchange.Cluster}";
        var region = exchange.Cluster == "a" ? A : B;
        Response<JsonNode>? response = null;

        // Leaders may still change.
        await cluster.EventuallyAsync(
            $"{request} is served", async () => (response = await SendAsync(region, exchange)).Status is not (421 or 503));

        Assert.True(response!.Status == exchange.Status, $"{request}: {exchange.Status} then, and now {response}");
        if (exchange.Answer is JsonObject then && then["defaults"]?["retentionBytes"] is { } limit && (long)limit == 64L << 30)
        {
            // The default of versions up to 0.7.0 deleted records although nobody had set it.
            limit.ReplaceWith(-1L);
        }

        var difference = Containment.Difference(exchange.Answer, response.Text.Length > 0 ? JsonNode.Parse(response.Text) : null);
        Assert.True(difference is null, $"{request}: {difference}");
    }
}
