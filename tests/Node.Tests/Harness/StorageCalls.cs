using Azure;
using Azure.Core;
using Azure.Core.Pipeline;

namespace Baton.Node.Tests.Harness;

/// <summary>Counts a node's calls to blobs and tables, and lets a test step in at one of them.</summary>
internal sealed class StorageCalls : HttpPipelinePolicy
{
    private int _count;
    private long _readBytes;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Bytes of blobs that were downloaded.</summary>
    public long ReadBytes => Volatile.Read(ref _readBytes);

    /// <summary>Runs before each call, with its number from 1.</summary>
    public Func<int, Task> Before { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs when a call was done, before its caller has the response.</summary>
    public Func<int, Task> After { get; set; } = _ => Task.CompletedTask;

    /// <summary>From the nth call on, the node is as good as dead.</summary>
    public static Func<int, Task> FailFrom(int nth) =>
        call => call >= nth ? throw new RequestFailedException("the node is dead") : Task.CompletedTask;

    public void Reset() => (_count, _readBytes, Before, After) = (0, 0, _ => Task.CompletedTask, _ => Task.CompletedTask);

    public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => throw new NotSupportedException();

    public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        var call = Interlocked.Increment(ref _count);
        await Before(call);
        await ProcessNextAsync(message, pipeline);
        Interlocked.Add(ref _readBytes, message.Response.Status == 206 ? message.Response.Headers.ContentLengthLong ?? 0 : 0);
        await After(call);
    }
}
