using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.TestLibrary;

/// <summary>Counts the appended blocks of journals that a reader's calls cover. All nodes of a test share one.</summary>
internal sealed class JournalBlockReads : ILogInterceptor
{
    private readonly ConcurrentQueue<LogCall> _appends = new();
    private readonly AsyncLocal<StrongBox<int>?> _count = new();

    /// <summary>The blocks that <paramref name="read"/> causes to be read, as if no two calls overlapped.</summary>
    public async Task<int> CountAsync(Func<Task> read)
    {
        var count = _count.Value = new StrongBox<int>();
        await read();
        return count.Value;
    }

    public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
    {
        var response = await send();
        if (call.Kind == LogCallKind.Append && call.Target.StartsWith(JournalFormat.Folder, StringComparison.Ordinal))
        {
            _appends.Enqueue(call);
        }
        else if (response is int bytes && _count.Value is { } count)
        {
            var blocks = _appends.Count(a => a.Target == call.Target && a.Offset < call.Offset + bytes && call.Offset < a.Offset + a.Bytes);
            Interlocked.Add(ref count.Value, blocks);
        }

        return response;
    }
}
