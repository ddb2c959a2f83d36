using System.Diagnostics;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.DeadMachine;

/// <summary>
/// A machine takes more with it than the leader. Each service here stays silent until the failover has ended, so one that needed it
/// would never end.
/// </summary>
[Tier(Tier.Gate), Collection(nameof(RunsAlone))]
public sealed class SilentServicesTests(ITestOutputHelper output) : OneCluster("silent-services"), IDisposable
{
    private CloudServices _cloud = null!;
    private PrivateResolver _resolver = null!;
    private NewCertificate _nodeCertificate = null!;
    private int _writes;

    protected override Conditions Conditions => new(Storage: null, UsesTls: true);

    [Fact, Tier(Tier.Nightly), Needs(Tool.Namespaces)]
    public async Task A_dead_leader_is_replaced_without_tokens_a_CA_telemetry_some_new_connections_or_name_lookups()
    {
        foreach (var service in Enum.GetValues<Silent>().Except([Silent.None]))
        {
            var dead = await FailOverAsync(service);
            _cloud.Silence(Silent.None);
            await Cluster.StartNodeAsync(dead, default);
            await Cluster.Client.WaitForNodesAsync(Cluster.NodeCount, Patience, default);
        }

        await WriteToAllAsync();
        await _resolver.SilenceAsync();
        output.WriteLine("Name lookups are silent from now on");
        await FailOverAsync(Silent.None);
        await FailOverAsync(Silent.Tokens | Silent.CertificateAuthority | Silent.Telemetry);
    }

    public override async ValueTask InitializeAsync()
    {
        _cloud = await CloudServices.StartAsync();
        _resolver = await PrivateResolver.StartAsync(Folder, CloudServices.Hosts);
        _nodeCertificate = new NewCertificate(LocalCertificates.NodeName, caAddress: _cloud.CaAddress);
        await base.InitializeAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        await _resolver.DisposeAsync();
        await base.DisposeAsync();
        await _cloud.DisposeAsync();
    }

    public void Dispose() => _nodeCertificate.Dispose();

    protected override LocalClusterOptions Options(LocalClusterOptions options)
    {
        File.AppendAllText(options.Tls!.CaFile, File.ReadAllText(_nodeCertificate.RootFile));
        return options with
        {
            Nodes = 3,
            ReplicationFactor = 3,
            StartOf = _resolver.Enter,
            AppSettings = Settings([.. _cloud.Settings, NoFalseFailovers]),
            GatewaySettings = Settings(_cloud.Settings),
            NodeSettings = Settings(
                [.. _cloud.Settings, ("Tls__CertificateFile", _nodeCertificate.File), ("Tls__KeyFile", _nodeCertificate.KeyFile)]),
        };
    }

    private async Task<int> FailOverAsync(Silent services)
    {
        await WriteToAllAsync();
        var leader = Cluster.NodeIndex((await Cluster.Client.RouteAsync(default)).Channels[Cluster.Channels[0]].NodeId);
        _cloud.CaRequests.Clear();
        _cloud.Silence(services);

        var outage = Stopwatch.StartNew();
        await Cluster.KillNodeAsync(leader);
        await WriteToAllAsync();
        output.WriteLine($"Silent: {services}. Writes resumed after {outage.ElapsedMilliseconds} ms");

        // A listener fetches its own OCSP response in the background.
        Assert.DoesNotContain(_cloud.CaRequests, path => !path.StartsWith("/ocsp", StringComparison.Ordinal));
        return leader;
    }

    private Task WriteToAllAsync()
    {
        var producer = $"writer;{++_writes}";
        return Task.WhenAll(Cluster.Channels.Select(
            channel => ClusterClient.UntilAsync($"{channel} accepts write {_writes}", () => WritesAsync(channel), Patience, default)));

        async Task<bool> WritesAsync(string channel)
        {
            using var body = ClusterClient.Json(new AppendRequest([new MessageBody([1])]));
            var response = await Cluster.Client.StampedAsync<AppendResponse>(
                Cluster.Gateway, HttpMethod.Post, $"channels/{channel}/messages", body, producer, default);
            return response.Status == 200;
        }
    }
}
