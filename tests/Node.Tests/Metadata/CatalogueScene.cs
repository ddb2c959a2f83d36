using System.Text;
using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Baton.Node.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Metadata;

/// <summary>A cluster of whole nodes in this process, with a storage account of its own and a control plane that places leaders.</summary>
internal sealed class CatalogueScene : IAsyncDisposable
{
    private readonly NodeFixture _fixture;
    private readonly Dictionary<string, TestNode> _nodes = new(StringComparer.Ordinal);

    private CatalogueScene(NodeFixture fixture, TestControlPlane plane) => (_fixture, Plane) = (fixture, plane);

    public TestControlPlane Plane { get; }

    public string Account => Plane.Account;

    public IReadOnlyCollection<TestNode> Nodes => _nodes.Values;

    public static async Task<CatalogueScene> StartAsync(NodeFixture fixture, int nodes = 3, params (string Key, string Value)[] settings)
    {
        var scene = new CatalogueScene(fixture, await TestControlPlane.StartPlacingAsync(fixture, settings));
        for (var i = 1; i <= nodes; i++)
        {
            await scene.AddAsync($"n{i}", settings);
        }

        await scene.KnownByAllAsync();
        return scene;
    }

    public Task<TestNode> AddAsync(string id, params (string Key, string Value)[] settings) => AddAsync(id, time: null, settings);

    /// <summary>Adds a node whose clock the test sets.</summary>
    public Task<TestNode> AddAsync(string id, TimeProvider? time, params (string Key, string Value)[] settings) =>
        AddConfiguredAsync(id, time is null ? null : builder => builder.Services.AddSingleton(time), settings);

    /// <summary>Adds a node whose services the test changes.</summary>
    public async Task<TestNode> AddConfiguredAsync(
        string id, Action<WebApplicationBuilder>? configure, params (string Key, string Value)[] settings)
    {
        // Small batches of replicas' sessions have nothing to do with the catalogue.
        var node = await TestNode.StartAsync(_fixture, Plane, id, configure, [("Follow:RetryDelayMs", "20"), .. settings]);
        _nodes[id] = node;

        // A node joins after it has started, and the first to join leads the metadata.
        await node.JoinedAsync();
        return node;
    }

    public TestNode Node(string id) => _nodes[id];

    /// <summary>The node that leads the metadata, as the state says.</summary>
    public TestNode Leader => _nodes[MetadataChannel.LeaderIn(Plane.State)!.NodeId];

    /// <summary>One that does not.</summary>
    public TestNode Follower => _nodes.Values.First(n => n.Id != Leader.Id);

    /// <summary>Ends a node without a word to anybody, and has the control plane notice, unless nobody is to take its place.</summary>
    public async Task LoseAsync(string id, bool noticed = true)
    {
        // The node still runs, and joins again if it hears that it has failed. Stopped during that join, it would stay live for good.
        Plane.RejectJoinsOf(_nodes[id]);
        Plane.Leaves.IsDown = !noticed;
        if (noticed)
        {
            Plane.Fail(id);
        }

        _nodes.Remove(id, out var node);
        await node!.DisposeAsync();
    }

    /// <summary>Waits until the catalogue knows every node of the cluster, on every node.</summary>
    public Task KnownByAllAsync() => Eventually.HoldsAsync(
        async () =>
        {
            foreach (var node in _nodes.Values)
            {
                if ((await ReadAsync(node, "nodes?local=true")).Nodes!.Count(n => n.Status == NodeStatus.Live) != _nodes.Count)
                {
                    return false;
                }
            }

            return true;
        },
        "every node's copy knows every node");

    public static Task<HttpResponseMessage> SendAsync(TestNode node, params MetadataCommand[] commands) => SendAsync(node, stamp: null, node.Client, commands);

    public static async Task<HttpResponseMessage> SendAsync(TestNode node, string? stamp, HttpClient by, params MetadataCommand[] commands)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("metadata/commands", UriKind.Relative))
        {
            Content = new StringContent(JsonSerializer.Serialize(new MetadataCommandsRequest(commands), BatonJson.Options), Encoding.UTF8, "application/json"),
        };
        if (stamp is not null)
        {
            request.Headers.Add(BatonHeaders.Producer, stamp);
        }

        return await by.SendAsync(request);
    }

    public static Task<MetadataCommandsResponse> WriteAsync(TestNode node, params MetadataCommand[] commands) => TestNode.OkAsync<MetadataCommandsResponse>(SendAsync(node, commands));

    public static Task<MetadataAnswer> ReadAsync(TestNode node, string what) => TestNode.OkAsync<MetadataAnswer>(node.Client.GetAsync($"metadata/{what}"));

    public static Task<MetadataStatus> StatusAsync(TestNode node, bool hash = false) => TestNode.OkAsync<MetadataStatus>(node.Client.GetAsync($"metadata/status{(hash ? "?hash=true" : "")}"));

    /// <summary>Waits until all copies are at one LSN and equal.</summary>
    public Task EqualAsync() => Eventually.HoldsAsync(
        async () =>
        {
            var statuses = await Task.WhenAll(_nodes.Values.Select(n => StatusAsync(n, hash: true)));
            return statuses.DistinctBy(s => (s.Lsn, s.Hash)).Count() == 1;
        },
        "all copies are equal");

    public async ValueTask DisposeAsync()
    {
        Plane.SkipHandovers();
        foreach (var node in _nodes.Values)
        {
            await node.DisposeAsync();
        }

        await Plane.DisposeAsync();
    }
}
