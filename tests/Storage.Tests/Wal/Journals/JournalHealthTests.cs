using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal.Journals;

public sealed class JournalHealthTests
{
    [Fact]
    public async Task A_refused_delete_is_a_problem_until_a_retry_succeeds_without_another_write()
    {
        var refusal = new Refusal();
        var options = new WalOptions { MaxAttempts = 1, FlushAfterMs = 5_000 };
        await using var node = new JournalNode(new InterceptedLogs(new ModelWalStorage().Direct(), refusal), options);
        var log = await node.OpenAsync("ch", 1);
        await log.Append("a").Durable;
        refusal.Applies = call => call.Kind == LogCallKind.Delete;

        await node.WaitAsync(() => node.FailingJobs is ["journal-trim"], step: TimeSpan.FromSeconds(1));
        refusal.Applies = _ => false;

        await node.WaitAsync(() => node.FailingJobs is [], step: TimeSpan.FromSeconds(1));
    }

    private sealed class Refusal : ILogInterceptor
    {
        public Func<LogCall, bool> Applies { get; set; } = _ => false;

        public Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct) =>
            Applies(call) ? throw new WalStorageUncertainException("refused") : send();
    }
}
