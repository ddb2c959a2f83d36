using System.Net.Http.Headers;
using System.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata.Topics;
using Baton.Node.Log.Channels;
using Baton.Node.Restore.Copying;
using Baton.Node.Runtime.Settings;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Verification;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Log.Retention;

/// <summary>
/// Two nodes that lead one log in turn, by command: they neither read the cluster state nor send heartbeats. The test sets the date and
/// the policy, and says when the log is cleaned.
/// </summary>
internal sealed class PartitionScene : IAsyncDisposable
{
    /// <summary>Without a restore window, so that tests see erasure at once.</summary>
    private static readonly TopicDefaults Defaults = TopicDefaults.Standard with { RestoreWindowMs = 0 };

    private readonly TestControlPlane _plane;
    private readonly IWalStorage _storage;
    private readonly List<(TestNode Node, StorageCalls Calls)> _nodes = [];
    private long _term;

    private PartitionScene(TestControlPlane plane, IWalStorage storage) => (_plane, _storage) = (plane, storage);

    public VirtualProcess Time { get; } = TestMachine.NewProcess();

    public string Channel { get; private set; } = "";

    public TopicPolicy Policy { get; private set; } = TopicPolicy.Of(new Dictionary<string, string>(), Defaults);

    public TestNode Leader => _nodes[(int)(_term % 2)].Node;

    /// <summary>The leader's calls to the storage.</summary>
    public StorageCalls Calls => _nodes[(int)(_term % 2)].Calls;

    public LedChannel Led => Leader.Services.GetRequiredService<ChannelTable>().Led(Channel);

    public static async Task<PartitionScene> StartAsync(NodeFixture fixture, params (string Key, string Value)[] settings)
    {
        var scene = new PartitionScene(await TestControlPlane.StartAsync(fixture), fixture.Logs());
        for (var i = 0; i < 2; i++)
        {
            var calls = new StorageCalls();

            // A heartbeat interval of an hour is above what settings allow.
            var node = await TestNode.StartAsync(
                fixture,
                scene._plane,
                $"node-{i}",
                builder => builder.Services
                    .AddSingleton<TimeProvider>(scene.Time)
                    .AddSingleton<ILogInterceptor>(calls)
                    .AddSingleton(new TableTap { IsDown = true })
                    .RemoveAll<IValidateOptions<NodeSettings>>(),
                [("Node:MaxRecentBytes", "0"), ("Wal:MaxAttempts", "2"), ("Node:HeartbeatIntervalMs", "3600000"), .. settings]);
            scene._nodes.Add((node, calls));
        }

        await Task.WhenAll(scene._nodes.Select(n => n.Node.JoinedAsync()));
        await scene.NewLogAsync();
        return scene;
    }

    /// <summary>Sets the topic's configs, as in <c>retention.ms=1000 cleanup.policy=compact</c>.</summary>
    public void Configure(string configs) => Policy = TopicPolicy.Of(
        configs.Split(' ').Select(c => c.Split('=')).ToDictionary(c => c[0], c => c[1], StringComparer.Ordinal), Defaults);

    public Task NewLogAsync(string suffix = "x")
    {
        Channel = $"{NodeFixture.NewChannel()}{suffix}";
        return FailOverAsync();
    }

    /// <summary>The other node takes over. The old leader is not told.</summary>
    public async Task FailOverAsync()
    {
        _term++;
        Calls.Reset();
        var channels = Leader.Services.GetRequiredService<ChannelTable>();
        await Task.WhenAll(channels.Held().Where(led => led.Name != Channel).Select(led => channels.CloseAsync(led.Name, led.Term)));
        await TestNode.OkAsync<ChannelStatus>(Leader.PostAsync($"channels/{Channel}/open", new OpenChannelRequest(_term), Leader.Control));
    }

    /// <summary>Starts a third node, with a replica of the log.</summary>
    public Task<TestNode> StartFollowerAsync(NodeFixture fixture)
    {
        _plane.Assign(Leader.Id, _term, Channel);
        _plane.AssignReplicas("node-f", ReplicaMode.Sync, Channel);
        return TestNode.StartAsync(fixture, _plane, "node-f");
    }

    /// <summary>The leader closes the log, and flushes it. Its successor finds no state in the journal, and opens the own log.</summary>
    public async Task ReleaseAsync()
    {
        await Leader.Services.GetRequiredService<ChannelTable>().CloseAsync(Channel, _term);
        await Leader.FlushAsync();
        await Leader.CheckpointAsync();
    }

    /// <summary>A term for somebody else to open the log with.</summary>
    public long SkipTerms() => _term += 2;

    public async Task CleanAsync()
    {
        var (led, windows) = (Led.Partition!, Leader.Services.GetRequiredService<RestoreWindows>());
        await windows.CleanAsync(led, () => Policy, () => led.Cleanup.RunAsync(() => Policy, default), default);
    }

    /// <summary>As <see cref="CleanAsync"/> on a paced node without budget.</summary>
    public async Task CheckAsync()
    {
        var (led, windows) = (Led.Partition!, Leader.Services.GetRequiredService<RestoreWindows>());
        await windows.CleanAsync(led, () => Policy, () => led.Cleanup.CheckAsync(() => Policy, default), default);
    }

    public Task<AppendResponse> ProduceAsync(params Message[] messages) => ProduceAsync(TestBatches.Of(messages));

    public async Task<AppendResponse> ProduceAsync(byte[] batch)
    {
        using var content = new ByteArrayContent(batch) { Headers = { ContentType = new MediaTypeHeaderValue(KafkaBatch.MediaType) } };
        return await TestNode.OkAsync<AppendResponse>(
            Leader.Client.PostAsync(new Uri($"channels/{Channel}/messages", UriKind.Relative), content));
    }

    /// <summary>Appends over the HTTP API, in a transaction where one is given.</summary>
    public Task<AppendResponse> AppendAsync(string? key, string value, long? txnId = null) => TestNode.OkAsync<AppendResponse>(
        Leader.PostAsync(
            txnId is null ? $"channels/{Channel}/messages" : $"channels/{Channel}/transactions/{txnId}/messages",
            new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes(value), Key: key)])));

    public async Task<long> BeginAsync() => (await TestNode.OkAsync<BeginTransactionResponse>(
        Leader.PostAsync($"channels/{Channel}/transactions", new BeginTransactionRequest(3_600_000)))).TxnId;

    public Task EndAsync(long txnId, bool commits) => TestNode.OkAsync<AppendResponse>(
        Leader.PostRawAsync($"channels/{Channel}/transactions/{txnId}/{(commits ? "commit" : "rollback")}", ""));

    public async Task<(FetchedChannel Head, List<Message> Messages)> FetchAsync(
        long offset, Isolation isolation = Isolation.Committed, int maxBytes = int.MaxValue)
    {
        var request = new FetchRequest([new ChannelToFetch(Channel, offset + 1, MaxBytes: maxBytes)], Isolation: isolation);
        var (head, batches) = (await Leader.FetchAsync(request))[0];
        return (head, [.. TestBatches.Read(batches).Where(m => m.Offset >= offset)]);
    }

    /// <summary>Reads as a consumer that takes its next offset from the last message, and must get to the partition's end so.</summary>
    public async Task<List<Message>> ConsumeAsync(Isolation isolation = Isolation.Committed, int maxBytes = int.MaxValue)
    {
        var all = new List<Message>();
        for (var offset = await StartOffsetAsync(); ; offset = all[^1].Offset + 1)
        {
            var (head, messages) = await FetchAsync(offset, isolation, maxBytes);
            Assert.Null(head.Error);
            if (messages.Count == 0)
            {
                Assert.Equal((isolation == Isolation.All ? head.EndLsn : head.StableLsn) - 1, offset);
                return all;
            }

            all.AddRange(messages);
        }
    }

    public async Task<FoundOffset> ListOffsetsAsync(long timestamp) => (await TestNode.OkAsync<OffsetsAnswer>(
        Leader.PostAsync("channels/offsets", new OffsetsRequest([new ChannelTime(Channel, timestamp)])))).Channels[0];

    public async Task<long> StartOffsetAsync() => (await ListOffsetsAsync(-2)).Lsn - 1;

    /// <summary>The log's blobs in the container <c>wal</c>, with their bytes as text.</summary>
    public async Task<Dictionary<string, string>> BlobsAsync()
    {
        var blobs = new Dictionary<string, string>(StringComparer.Ordinal);
        var range = new byte[64 * 1024];
        foreach (var blob in await _storage.Segments.ListAsync($"{Channel}/", default))
        {
            var text = new StringBuilder();
            while (await _storage.Segments.ReadAsync(blob, text.Length, range, default) is > 0 and var read)
            {
                text.Append(Encoding.Latin1.GetString(range, 0, read));
            }

            blobs[blob] = text.ToString();
        }

        return blobs;
    }

    /// <summary>Verifies the log as <c>baton wal verify</c> does, and returns its manifest.</summary>
    public async Task<WalManifest> VerifyAsync()
    {
        var verifier = new WalVerifier(_storage, new WalOptions(), TestMachine.Time);
        var manifest = (await verifier.ReadManifestAsync(Channel, default))!;
        Assert.Empty((await verifier.VerifyAsync(manifest, null, default)).Damages);
        return manifest;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (node, _) in _nodes)
        {
            await node.DisposeAsync();
        }

        await _plane.DisposeAsync();
    }
}
