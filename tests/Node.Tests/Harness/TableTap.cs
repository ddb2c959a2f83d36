using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Storage.Cluster;

namespace Baton.Node.Tests.Harness;

/// <summary>The path from one node to its cluster's tables: state, heartbeats and configuration. Its logs are not affected.</summary>
internal sealed class TableTap : HttpPipelinePolicy
{
    private static readonly string[] ClusterTables = [TableNames.ClusterState, TableNames.Nodes, TableNames.ReplicateConfig];

    private volatile bool _isDown;
    private int _heartbeats;

    /// <summary>While true, every call fails, those in flight too. The node keeps its channels, and learns of no later state.</summary>
    public bool IsDown
    {
        get => _isDown;
        set => _isDown = value;
    }

    /// <summary>While true, only heartbeats fail. What the node opens meanwhile, it has learned in another way.</summary>
    public bool FailsHeartbeats { get; set; }

    /// <summary>Runs before the node's row is written.</summary>
    public Func<Task>? BeforeHeartbeat { get; set; }

    /// <summary>How often the node's row was written.</summary>
    public int Heartbeats => Volatile.Read(ref _heartbeats);

    public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => ProcessNext(message, pipeline);

    public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        var table = Array.Find(ClusterTables, name => message.Request.Uri.Path.Contains($"/{name}(", StringComparison.Ordinal));
        var isHeartbeat = table == TableNames.Nodes && message.Request.Method != RequestMethod.Get;
        if (isHeartbeat && BeforeHeartbeat is { } before)
        {
            await before();
        }

        FailIf(table is not null && (IsDown || (isHeartbeat && FailsHeartbeats)));
        await ProcessNextAsync(message, pipeline);
        FailIf(table is not null && IsDown);
        if (isHeartbeat)
        {
            Interlocked.Increment(ref _heartbeats);
        }
    }

    private static void FailIf(bool fails)
    {
        if (fails)
        {
            throw new RequestFailedException("the table is unreachable");
        }
    }
}
